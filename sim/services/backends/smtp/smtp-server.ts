/**
 * The server program of an `smtp()` machine. It wraps the smtp-server package, and injects failures after
 * each message's data.
 */
import type { EventEmitter } from "node:events";
import type * as http from "node:http";
import { createRequire } from "node:module";
import type { Server, Socket } from "node:net";
import type { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import type { ServerIdentity } from "../../nodejs/tls/public-authority.ts";
import type { SmtpSettings } from "../provider-machines.ts";
import { awaitFate, drawFate, type TroubleSource } from "../trouble.ts";
import type { Mail } from "../store-access.ts";

export interface SmtpServing extends TroubleSource {
  readonly packages: readonly [server: string, parser: string];
  readonly identity: ServerIdentity;
  /** The list to which each accepted message is appended. */
  readonly mails: Mail[];
}

interface Session {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly envelope: {
    readonly mailFrom: { readonly address: string };
    readonly rcptTo: readonly { readonly address: string }[];
  };
}

interface ServerPackage {
  readonly SMTPServer: new (options: object) => EventEmitter & { readonly server: Server };
}

interface ParserPackage {
  parse(message: Uint8Array): Promise<
    Partial<Pick<Mail, "subject" | "text" | "html">> & {
      readonly headers: readonly { readonly key: string; readonly value: string }[];
      readonly attachments: readonly { readonly filename: string | null; readonly content: ArrayBuffer }[];
    }
  >;
}

type Reply = (error: unknown, result?: object) => void;

const TLS_PORT = 465;
const PORTS = [25, TLS_PORT, 587];
const CODES = { busy: 421, broken: 451, unavailable: 421 };
const TEXTS = {
  busy: "Too many messages, try again later",
  broken: "Local error in processing",
  unavailable: "Service not available",
};

const peerOf = ({ remoteAddress, remotePort }: Session | Socket): string => `${remoteAddress}:${remotePort}`;

export function serve(settings: SmtpSettings, serving: SmtpServing): void {
  const { packages, identity, mails } = serving;
  const [{ SMTPServer }, parser] = packages.map((file): unknown => createRequire(file)(file)) as [
    ServerPackage,
    ParserPackage,
  ];
  const sockets = new Map<string, Socket>();
  const onMail = settings.mailboxPort === undefined ? undefined : serveMailbox(settings.mailboxPort, mails);

  async function receive(stream: Readable, session: Session): Promise<void> {
    const mail = await decode(parser, session.envelope, await buffer(stream));
    const fate = drawFate(settings, serving);
    const { kind } = fate;
    // Unlike a 500 in HTTP, an error reply guarantees that the message was not accepted.
    const isRefused = kind === "busy" || kind === "broken" || kind === "unavailable";
    if (!isRefused) mails.push(mail);
    onMail?.();
    await awaitFate(`the mail to ${mail.to.join(", ")}`, { ...fate, isDone: !isRefused }, CODES);
    if (isRefused) throw Object.assign(new Error(TEXTS[kind]), { responseCode: CODES[kind] });
    if (kind === "lost") sockets.get(peerOf(session))?.destroy();
  }

  for (const port of settings.port === undefined ? PORTS : [settings.port]) {
    const smtp = new SMTPServer({
      ...identity,
      secure: port === TLS_PORT,
      authMethods: ["PLAIN", "LOGIN", "XOAUTH2"],
      authOptional: true,
      allowInsecureAuth: true,
      disableReverseLookup: true,
      onAuth: (_login: object, _session: Session, reply: Reply) => reply(null, { user: "anybody" }),
      onData: (stream: Readable, session: Session, reply: Reply) =>
        void receive(stream, session).then(() => reply(null), reply),
    });
    // Ignore the error that smtp-server emits for each broken connection.
    smtp.on("error", () => {});
    smtp.server.listen(port, "0.0.0.0").prependListener("connection", (socket) => {
      const peer = peerOf(socket);
      sockets.set(peer, socket);
      socket.on("close", () => sockets.delete(peer));
    });
  }
}

/** Starts the HTTP mailbox API. @returns a function to call when a mail arrives */
function serveMailbox(port: number, mails: readonly Mail[]): () => void {
  const { createServer } = createRequire(import.meta.url)("node:http") as typeof http;
  const waiting = new Map<http.ServerResponse, string>();
  function answer(): void {
    for (const [response, address] of waiting) {
      const mail = mails.findLast(({ to }) => to.some((each) => each.toLowerCase() === address));
      if (mail === undefined) continue;
      waiting.delete(response);
      response
        .setHeader("content-type", "application/json")
        .end(JSON.stringify({ ...mail, attachments: undefined }));
    }
  }
  createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? "", "http://mailbox");
    const address = searchParams.get("to");
    if (pathname !== "/last" || address === null) return void response.writeHead(404).end();
    waiting.set(response, address.toLowerCase());
    response.on("close", () => waiting.delete(response));
    answer();
  }).listen(port, "0.0.0.0");
  return answer;
}

async function decode(parser: ParserPackage, envelope: Session["envelope"], bytes: Buffer): Promise<Mail> {
  const { subject = "", text = "", html = "", headers, attachments } = await parser.parse(bytes);
  return {
    from: envelope.mailFrom.address,
    to: envelope.rcptTo.map(({ address }) => address),
    subject,
    text,
    html,
    headers: Object.fromEntries(headers.map(({ key, value }) => [key, value])),
    attachments: attachments.map(({ filename, content }) => ({
      filename: filename ?? "",
      body: new Uint8Array(content),
    })),
  };
}

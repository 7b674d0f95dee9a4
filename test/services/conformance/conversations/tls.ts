import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import type net from "node:net";
import type tls from "node:tls";
import { identityFor, publicAuthority } from "../../../../sim/services/nodejs/tls/public-authority.ts";
import type { Conversation, Place } from "../conversation.ts";

const read = (name: string): string =>
  readFileSync(new URL(`../../../fixtures/node/certificates/${name}`, import.meta.url), "utf8");
const ca = read("authority.pem");
const key = read("server.key");
const cert = read("server.pem");

const SOCKET = "connect ready secureConnect data end timeout drain finish error close";

const closed = (emitter: net.Socket | net.Server): Promise<unknown> =>
  new Promise((resolve) => emitter.once("close", resolve));

interface TalkOptions {
  readonly server?: tls.TlsOptions;
  readonly client?: tls.ConnectionOptions;
  readonly serveOne?: (socket: tls.TLSSocket) => void;
  readonly ask?: (client: tls.TLSSocket) => void;
}

/** One connection to a server, which is closed after it. */
async function talk(place: Place, options: TalkOptions): Promise<void> {
  const { serveOne = (socket) => void socket.pipe(socket), ask = (client) => client.end("hello") } = options;
  const raw: Promise<unknown>[] = [];
  const server = place.tls.createServer({ key, cert, ...options.server }, (socket) => {
    const { authorized, authorizationError, alpnProtocol, servername } = socket;
    place.note("server", "secure", socket.getProtocol(), servername, alpnProtocol);
    place.note("server", "client is known", authorized, authorizationError);
    serveOne(place.watch("server", socket, SOCKET));
  });
  server.on("connection", (socket) => raw.push(closed(socket)));
  server.on("tlsClientError", (error) =>
    place.note("server", "client error", (error as NodeJS.ErrnoException).code),
  );
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as net.AddressInfo;
  const client = place.tls.connect({ host: "127.0.0.1", port, ca, ...options.client });
  place.watch("client", client, SOCKET);
  client.on("secureConnect", () => {
    const { authorized, authorizationError, alpnProtocol } = client;
    place.note("client", "server is known", authorized, authorizationError, alpnProtocol);
    place.note("client", "cipher", client.getCipher(), client.getPeerCertificate().subject);
  });
  ask(client);
  await closed(client);
  server.close();
  await Promise.all([closed(server), ...raw]);
}

export const tlsConversations: Readonly<Record<string, Conversation>> = {
  "an echo": (place) => talk(place, {}),

  "a context without options": async ({ tls, note }) => {
    note("context", "made", tls.createSecureContext(null as never));
  },

  "an older version": (place) => talk(place, { client: { maxVersion: "TLSv1.2" } }),

  "no version in common": (place) =>
    talk(place, { server: { minVersion: "TLSv1.3" }, client: { maxVersion: "TLSv1.2" } }),

  "a protocol that both speak": (place) =>
    talk(place, {
      server: { ALPNProtocols: ["first", "second"] },
      client: { ALPNProtocols: ["second", "third"], servername: "server" },
    }),

  "no protocol in common": (place) =>
    talk(place, { server: { ALPNProtocols: ["first"] }, client: { ALPNProtocols: ["second"] } }),

  "an authority that nobody knows": (place) => talk(place, { client: { ca: undefined } }),

  "a certificate that vouches for itself": (place) =>
    talk(place, { server: { cert: read("self-signed.pem") } }),

  "a certificate as services of others have it": (place) =>
    talk(place, {
      server: identityFor("api.payments.example"),
      client: { ca: publicAuthority(), servername: "api.payments.example" },
    }),

  "a certificate for somebody else": (place) => talk(place, { client: { servername: "elsewhere.example" } }),

  "a client that takes any certificate": (place) =>
    talk(place, { server: { cert: read("self-signed.pem") }, client: { rejectUnauthorized: false } }),

  "a client with a certificate": (place) =>
    talk(place, { server: { ca, requestCert: true }, client: { key, cert } }),

  "a client without the certificate that it needs": (place) =>
    talk(place, { server: { ca, requestCert: true }, client: { maxVersion: "TLSv1.2" } }),

  "a certificate for each name": (place) =>
    talk(place, {
      server: {
        SNICallback: (name, told) => {
          place.note("server", "asked for", name);
          told(null, place.tls.createSecureContext({ key, cert }));
        },
      },
      client: { servername: "shop" },
    }),

  "many bytes": (place) =>
    talk(place, {
      serveOne: (socket) => {
        let bytes = 0;
        socket.removeAllListeners("data").on("data", (chunk: Buffer) => (bytes += chunk.length));
        socket.on("end", () => place.note("server", "bytes", bytes));
      },
      ask: (client) => client.end(Buffer.alloc(3_000_000, "x")),
    }),

  "a server that breaks off": async (place) => {
    const server = place.tls.createServer({ key, cert });
    const raw: net.Socket[] = [];
    server.on("connection", (socket) => raw.push(socket));
    server.on("secureConnection", (socket) => {
      socket.on("error", () => {});
      place.timers.setTimeout(() => raw[0]?.resetAndDestroy(), 20);
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const { port } = server.address() as net.AddressInfo;
    const client = place.watch("client", place.tls.connect({ host: "127.0.0.1", port, ca }), SOCKET);
    await closed(client);
    server.close();
    await closed(server);
  },

  "defaults that a program changes": async (place) => {
    const { tls } = place;
    const before = tls.DEFAULT_MAX_VERSION;
    tls.DEFAULT_MAX_VERSION = "TLSv1.2";
    await talk(place, {});
    tls.DEFAULT_MAX_VERSION = before;
  },

  "a client that speaks in the clear": async (place) => {
    const server = place.tls.createServer({ key, cert });
    server.on("tlsClientError", (error) =>
      place.note("server", "client error", (error as NodeJS.ErrnoException).code),
    );
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    const client = place.net.connect((server.address() as net.AddressInfo).port, "127.0.0.1");
    client.on("error", () => {});
    client.resume().write("GET / HTTP/1.1\r\n\r\n");
    await closed(client);
    server.close();
    await closed(server);
  },

  "a connection that is made secure later": async (place) => {
    let secureClosed: Promise<unknown> = Promise.resolve();
    const server = place.net.createServer((socket) => {
      socket.once("data", (chunk) => {
        place.note("server", "asked", chunk);
        socket.write("go on");
        const secure = new place.tls.TLSSocket(socket, {
          isServer: true,
          secureContext: place.tls.createSecureContext({ key, cert }),
        });
        secureClosed = closed(place.watch("server", secure, "secure data end error close"));
        secure.on("data", () => secure.end("bye"));
      });
    });
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    const socket = place.net.connect((server.address() as net.AddressInfo).port, "127.0.0.1");
    socket.write("may I?");
    await once(socket, "data");
    const client = place.watch("client", place.tls.connect({ socket, ca, servername: "server" }), SOCKET);
    client.write("hello");
    await closed(client);
    server.close();
    await Promise.all([closed(server), secureClosed]);
  },

  "requests over one connection": async (place) => {
    const server = place.https.createServer({ key, cert }, (request, response) => {
      place.note("server", "request", request.url, request.headers);
      response.end("hello");
    });
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    const { port } = server.address() as net.AddressInfo;
    const agent = new place.https.Agent({ keepAlive: true, maxSockets: 1, ca });
    for (const path of ["/first", "/second"]) {
      const request = place.https.get({ host: "127.0.0.1", port, agent, path });
      const [response] = (await once(request, "response")) as [IncomingMessage];
      place.note("client", "answer", response.statusCode, response.headers, request.reusedSocket);
      place.watch("client", response, "data end close");
      await once(response, "close");
    }
    agent.destroy();
    server.close();
    await closed(server);
  },
};

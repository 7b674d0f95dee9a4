/**
 * The server program of an `s3()` machine: a proxy in front of S3rver. S3rver writes files in place, so a
 * broken upload would leave half an object. The proxy makes requests atomic, as in S3, by forwarding only
 * complete ones, one at a time. It also adds conditional writes and injected failures.
 */
import http, { type IncomingMessage, type ServerResponse } from "node:http";
import https from "node:https";
import { buffer } from "node:stream/consumers";
import type { ServerIdentity } from "../../nodejs/tls/public-authority.ts";
import type { ObjectAccess } from "../store-access.ts";
import type { S3Settings } from "../provider-machines.ts";
import { awaitFate, drawFate, type TroubleSource } from "../trouble.ts";
import { normalizeRequest, type S3Request } from "./s3-request.ts";
import { readObjects, type S3Response, type Send, startS3rver, writeObject } from "./s3rver.ts";

export interface S3Serving extends TroubleSource {
  /** The main file of the S3rver package. */
  readonly s3rver: string;
  readonly host: string;
  readonly identity: ServerIdentity;
}

const CODES = { busy: 503, broken: 500, unavailable: 503 };
const BUSY = failure(CODES.busy, "SlowDown", "Reduce your request rate.");
const BROKEN = failure(CODES.broken, "InternalError", "Internal error. Try again.");
const UNMET = failure(412, "PreconditionFailed", "A precondition does not hold.");
const MISSING = failure(404, "NoSuchKey", "The key does not exist.");
const INCOMPLETE = failure(400, "IncompleteBody", "The chunks of the body are malformed.");

export async function serve(settings: S3Settings, serving: S3Serving): Promise<Omit<ObjectAccess, "kind">> {
  const send = await startS3rver(serving.s3rver, settings.buckets ?? []);
  let last: Promise<unknown> = Promise.resolve();

  function perform(request: S3Request): Promise<S3Response> {
    const next = last
      .then(async () => (await checkConditions(request, send)) ?? send(request))
      .catch(() => BROKEN);
    last = next;
    return next;
  }

  async function handle(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const request = normalizeRequest(incoming, await buffer(incoming), serving.host);
    if (request === null) return reply(response, INCOMPLETE);
    const fate = drawFate(settings, serving);
    const result = fate.isDone ? await perform(request) : BUSY;
    await awaitFate(`${request.method} ${request.path}`, fate, CODES);
    if (fate.kind === "lost") response.destroy();
    else reply(response, fate.kind === "broken" ? BROKEN : result);
  }

  for (const port of settings.port === undefined ? [80, 443] : [settings.port]) {
    const server: http.Server = port === 443 ? https.createServer(serving.identity) : http.createServer();
    server.on(
      "request",
      (request, response) => void handle(request, response).catch(() => response.destroy()),
    );
    server.listen(port);
  }
  return { read: readObjects, write: writeObject };
}

/** @returns an error response if `If-Match` fails, or if `If-None-Match` fails on a write; otherwise null */
async function checkConditions({ method, path, headers }: S3Request, send: Send): Promise<S3Response | null> {
  const wanted = headers["if-match"]?.replaceAll('"', "");
  const mustBeNew = headers["if-none-match"] === "*" && (method === "PUT" || method === "POST");
  if (wanted === undefined && !mustBeNew) return null;
  const current = await send({ method: "HEAD", path, query: "", headers: {}, body: Buffer.alloc(0) });
  if (current.status !== 200) return wanted === undefined ? null : MISSING;
  return mustBeNew || (wanted !== "*" && `"${wanted}"` !== current.headers.etag) ? UNMET : null;
}

function reply(response: ServerResponse, { status, headers, body }: S3Response): void {
  response.writeHead(status, headers).end(body);
}

function failure(status: number, code: string, message: string): S3Response {
  const body = Buffer.from(`<Error><Code>${code}</Code><Message>${message}</Message></Error>`);
  return { status, headers: { "content-type": "application/xml" }, body };
}

/**
 * Records a real process's outgoing HTTP calls. It runs inside the user's service, so it never changes
 * traffic or throws.
 */
import { subscribe } from "node:diagnostics_channel";
import { ClientRequest, type IncomingMessage } from "node:http";
import { ignoringErrors } from "../../../engine/kernel/try-or.ts";
import { memoized } from "../../../engine/kernel/collections.ts";
import { Body } from "../../wire/http-body.ts";
import { lookBefore } from "../look-before.ts";

export interface RecordedCall {
  /** When the request was sent, in milliseconds since 1970. */
  atMs: number;
  method: string;
  /** The URL of the final destination, even if the request went through a proxy. */
  url: string;
  /** The request headers, with lowercase names. */
  headers: [string, string][];
  /** The decompressed request body, in base64. Empty if it exceeds 1 MB. */
  body: string;
  status: number;
  answerHeaders: [string, string][];
  answer: string;
}

const BODY_BYTES_MAX = 1_000_000;

type Headers = RecordedCall["headers"];
type Head = Omit<RecordedCall, "atMs" | "body" | "answer">;

class Call {
  readonly atMs = Date.now();
  readonly body = new Body(BODY_BYTES_MAX);
  readonly answer = new Body(BODY_BYTES_MAX);
  /** Set from when the response headers arrive until the call is recorded. */
  head: Head | undefined;
}

function on<Message>(channel: string, look: (message: Message) => void): void {
  subscribe(channel, (message) => {
    // On an error, drop this call from the recording rather than disturb the service.
    ignoringErrors(() => look(message as Message));
  });
}

/**
 * Normalizes headers that are given as alternating names and values, as raw header lines, or as an object.
 */
function headersOf(raw: unknown): Headers {
  let flat: unknown[];
  if (typeof raw === "string") flat = [...raw.matchAll(/^([\w-]+): (.*)/gm)].flatMap((line) => line.slice(1));
  else flat = Array.isArray(raw) ? raw : Object.entries(raw ?? {}).flat();
  return flat.flatMap((name, at): Headers =>
    at % 2 === 1 ? [] : [flat[at + 1]].flat().map((value) => [String(name).toLowerCase(), String(value)]),
  );
}

/** Builds the full URL. In a request to a non-tunneling proxy, `path` is already the full URL. */
const urlOf = (origin: string, path: string): string =>
  path.startsWith("/") ? new URL(origin).origin + path : path;

interface UndiciMessage {
  readonly request: { origin: unknown; path: string; method: string; headers: unknown };
  readonly response: { readonly statusCode: number; readonly headers: unknown };
}

/**
 * Calls `note` after each response of `node:http`, `node:https`, `fetch` and undici. `node:http2` is not
 * covered.
 */
export function watchCalls(note: (call: RecordedCall) => void): void {
  const calls = new WeakMap<object, Call>();
  const callOf = (request: object): Call => memoized(calls, request, () => new Call());

  function end(request: object): void {
    const call = callOf(request);
    const { atMs, head, body, answer } = call;
    call.head = undefined;
    if (head === undefined || head.method === "CONNECT" || head.status < 200) return;
    note({ atMs, ...head, body: body.base64(head.headers), answer: answer.base64(head.answerHeaders) });
  }

  for (const name of ["write", "end"])
    lookBefore(ClientRequest.prototype, name, (request: object, [chunk, encoding]) =>
      callOf(request).body.add(chunk, encoding),
    );
  on<{ request: ClientRequest; response: IncomingMessage }>(
    "http.client.response.finish",
    ({ request, response }) => {
      const call = callOf(request);
      const headers = headersOf(Reflect.get(request, "_header") ?? request.getHeaders());
      const host = headers.find(([name]) => name === "host")?.[1] ?? request.host;
      call.head = {
        method: request.method,
        url: urlOf(`${request.protocol}//${host}`, request.path),
        headers,
        status: response.statusCode ?? 0,
        answerHeaders: headersOf(response.rawHeaders),
      };
      lookBefore(response, "push", (_, [chunk]) => (chunk === null ? end(request) : call.answer.add(chunk)));
      lookBefore(response, "destroy", () => end(request));
    },
  );

  // Hook the request's methods to see body chunks, since older undici versions have no diagnostics channels
  // for bodies.
  on<UndiciMessage>("undici:request:create", ({ request }) => {
    const { body, answer } = callOf(request);
    lookBefore(request, "onBodySent", (_, [chunk]) => body.add(chunk));
    lookBefore(request, "onResponseData" in request ? "onResponseData" : "onData", (_, [chunk]) =>
      answer.add(chunk),
    );
  });
  on<UndiciMessage>("undici:request:headers", ({ request, response }) => {
    callOf(request).head = {
      method: request.method,
      url: urlOf(String(request.origin), request.path),
      headers: headersOf(request.headers),
      status: response.statusCode,
      answerHeaders: headersOf(response.headers),
    };
  });
  for (const event of ["trailers", "error"])
    on<UndiciMessage>(`undici:request:${event}`, ({ request }) => end(request));
}

/**
 * Records the ports that a process listens on, and the HTTP requests that it serves, with their responses.
 */
import { subscribe } from "node:diagnostics_channel";
import { type IncomingMessage, type Server, ServerResponse } from "node:http";
import net from "node:net";
import { threadId } from "node:worker_threads";
import { Body } from "../../wire/http-body.ts";
import type { EventLog } from "./event-log.ts";
import type { Hooks } from "./hooks.ts";
import type { RecordedCall } from "../providers/watch-calls.ts";

/**
 * Size limits for bodies. Later requests cannot use values from a larger response, and a larger upload keeps
 * only its fields.
 */
const BODY_BYTES_MAX = 2_000_000;
const UPLOAD_BYTES_MAX = 50_000_000;
/** Matches media and asset responses. Their bodies are not recorded, since replays never use them. */
const MEDIA = /^content-type: *(?:(?:image|font|audio|video)\/|\S*(?:script|css|wasm))/im;
const CONTENT_LENGTH = /^content-length: *(\d+)/im;

/**
 * Returns the raw response head. Unlike `getHeaders()`, it includes the headers that were passed to
 * `writeHead`.
 */
export const headOf = (response: ServerResponse): string => String(Reflect.get(response, "_header"));

/** Called before the service receives a test's request. @param port 0 if the request has no socket */
export type BeginRequest = (
  handler: object,
  port: number,
) => {
  /** If set, the request must be held back from the service until this promise resolves. */
  readonly ready: Promise<void> | undefined;
  readonly end: (exchange?: RecordedCall, parameters?: readonly string[]) => void;
};

/**
 * Returns the values of named route parameters. Wildcards are skipped, since they often match a library's
 * sub-routes, not values.
 */
const textsIn = (parameters: unknown): string[] =>
  Object.entries(parameters ?? {}).flatMap(([name, value]) =>
    typeof value === "string" && !/^[\d*]/.test(name) ? value : [],
  );

function watchParameters(request: IncomingMessage, found: Set<string>): void {
  let params: unknown;
  function set(given: unknown): void {
    for (const text of textsIn((params = given))) found.add(text);
  }
  Object.defineProperty(request, "params", { get: () => params, set, enumerable: true, configurable: true });
}

/** Delays the server's next event until `ready` resolves. */
function hold(server: Server, ready: Promise<void>): void {
  // oxlint-disable-next-line typescript/unbound-method -- It is only put back.
  const { emit } = server;
  server.emit = (name: string, ...args: unknown[]) => {
    server.emit = emit;
    void ready.then(() => server.emit(name, ...args));
    return true;
  };
}

/**
 * Calls `record` once, before the client can have the whole response. The event "finish" comes later than
 * that, and a script that stops the service after its last response would lose the last request.
 */
function beforeLastByte(response: ServerResponse, written: Body, hooks: Hooks, record: () => void): void {
  let [isEnding, isRecorded] = [false, false];
  function recordOnce(): void {
    if (isRecorded) return;
    isRecorded = true;
    record();
  }
  hooks.before(response, "end", () => (isEnding = true));
  // Node.js passes all bytes to the socket through `_send`, after it has finalized the headers.
  hooks.before(response, "_send", () => {
    const isLast = isEnding || written.length >= Number(CONTENT_LENGTH.exec(headOf(response))?.[1]);
    if (isLast && !response.destroyed) recordOnce();
  });
  response.prependOnceListener("finish", () => hooks.safely(recordOnce));
}

const isBodyComplete = ({ complete, headers }: IncomingMessage, received: Body): boolean =>
  complete ||
  (!("transfer-encoding" in headers) && received.length >= Number(headers["content-length"] ?? 0));

/**
 * Starts recording served requests. `ofTests` returns the callback for test requests, or undefined if no
 * tests run.
 */
export function watchRequests(log: EventLog, hooks: Hooks, ofTests: () => BeginRequest | undefined): void {
  const now = Date.now;
  let hasWaited = false;
  let earlyCount = 0;
  /** Each request's route parameters, as Fastify reports them. */
  const routed = new WeakMap<object, unknown>();

  function watch(request: IncomingMessage, response: ServerResponse, server?: Server): void {
    const { method = "GET", socket } = request;
    const port = (server && socket.localPort) ?? 0;
    const ofTest = ofTests()?.(server?.listeners("request")[0] ?? ServerResponse, port);
    if (server && ofTest?.ready) hold(server, ofTest.ready);
    if (ofTest === undefined && !hasWaited) log.waitForCopies();
    hasWaited = true;
    routed.set(request, undefined);
    const parameters = new Set<string>();
    // Collect every value of `params`, because Express resets it in each router and restores it after an
    // error.
    if (ofTest) watchParameters(request, parameters);
    const given = Object.entries(request.headers).map(([name, value]): [string, string] => [
      name,
      String(value),
    ]);
    const headers = given.filter(([name]) => name !== "content-encoding");
    const scheme = "encrypted" in Object(socket) ? "https" : "http";
    const url = `${scheme}://${request.headers.host ?? `localhost:${port}`}${request.url}`;
    const [atMs, sent, answer] = [now(), new Body(UPLOAD_BYTES_MAX), new Body(BODY_BYTES_MAX)];
    /**
     * Set once the request has been recorded with an incomplete body. It is recorded again when the body
     * ends.
     */
    let earlyId: string | undefined;
    hooks.before(request, "push", ([chunk, encoding]) => {
      sent.add(chunk, encoding);
      if (earlyId !== undefined && isBodyComplete(request, sent)) finished();
    });
    for (const name of ["write", "end"])
      hooks.before(response, name, ([chunk, encoding]) => answer.add(chunk, encoding));

    function finished(): void {
      const head = headOf(response);
      const answerHeaders = [...head.matchAll(/\r\n([^:\r]+): *([^\r]*)/g)].map(
        ([, name = "", value = ""]): [string, string] => [name.toLowerCase(), value],
      );
      const body = sent.base64(given);
      const text = MEDIA.test(head) ? "" : answer.base64(answerHeaders);
      const { statusCode: status } = response;
      const exchange = { atMs, method, url, headers, body, status, answerHeaders, answer: text };
      ofTest?.end(exchange, [...parameters, ...textsIn(routed.get(request))]);
      if (server === undefined) return;
      if (ofTest) return log.note({ type: "served", port, exchange: { ...exchange, answer: "" } });
      const isComplete = isBodyComplete(request, sent);
      const id = isComplete ? earlyId : `${process.pid}-${threadId}-${++earlyCount}`;
      earlyId = isComplete ? undefined : id;
      log.note({ type: "served", port, exchange, early: id === undefined ? undefined : { id, isComplete } });
    }
    if (ofTest === undefined) return beforeLastByte(response, answer, hooks, finished);
    response.prependOnceListener("finish", () => hooks.safely(finished));
    response.once("close", () => ofTest.end());
  }

  subscribe("http.server.request.start", (message) => {
    const { request, response, server } = message as {
      server: Server;
      request: IncomingMessage;
      response: ServerResponse;
    };
    hooks.safely(() => watch(request, response, server));
  });
  // This catches requests made with `inject` in Fastify and hapi, which assigns a dummy socket to the
  // response.
  hooks.before(ServerResponse.prototype, "assignSocket", (_, response: ServerResponse) => {
    if (!routed.has(response.req) && ofTests() !== undefined) watch(response.req, response);
  });
  subscribe("tracing:fastify.request.handler:start", (message) => {
    const { raw, params } = (message as { request: { raw: object; params: unknown } }).request;
    routed.set(raw, params);
  });
  hooks.before(net.Server.prototype, "listen", (_, server: net.Server) => {
    server.prependOnceListener("listening", () =>
      hooks.safely(() => {
        const address = server.address();
        if (address === null || typeof address === "string") return;
        log.open();
        log.note({ type: "listen", port: address.port });
      }),
    );
  });
}

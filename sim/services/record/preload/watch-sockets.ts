/**
 * Records the WebSockets and server-sent event streams that a process serves. It parses raw bytes, so any
 * server library works.
 */
import { type IncomingMessage, Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { threadId } from "node:worker_threads";
import { tryOr } from "../../../engine/kernel/try-or.ts";
import { Input, type Reading } from "../../../engine/wire/input.ts";
import { readMessages } from "../../wire/websocket.ts";
import type { Handshake } from "../events.ts";
import type { EventLog } from "./event-log.ts";
import type { Hooks } from "./hooks.ts";
import { headOf } from "./watch-requests.ts";

/** After a message larger than this, that direction of the connection is no longer recorded. */
const MESSAGE_BYTES_MAX = 2_000_000;
/**
 * Matches the only server messages that we record: socket.io's acknowledgement and connection error packets.
 */
const ANSWER = /^4[34]/;
/** Matches the hot-reload sockets of Next.js, webpack and Vite. */
const OF_DEV_SERVER = /^\/(?:_next\/|__webpack_hmr)| vite-\w+$/;

/**
 * Starts recording WebSockets and event streams. `isOn` returns false if the command runs tests, which turns
 * this off.
 */
export function watchSockets(log: EventLog, hooks: Hooks, isOn: () => boolean): void {
  const [now, later] = [Date.now, queueMicrotask];
  let count = 0;
  const isWanted = ({ url, headers }: IncomingMessage): boolean =>
    isOn() && !OF_DEV_SERVER.test(`${url} ${headers["sec-websocket-protocol"]}`);

  /**
   * Feeds one direction of a socket to a parser. Copies the bytes, since servers unmask WebSocket frames in
   * place.
   */
  function tap(
    socket: Socket,
    method: "push" | "write",
    read: (input: Input) => Reading,
    first?: Buffer,
  ): void {
    const input = new Input();
    const reading = read(input);
    let isOver = false;
    function add([chunk]: unknown[]): void {
      if (isOver || !chunk) return;
      input.add(Buffer.from(chunk as Buffer));
      isOver = tryOr(() => reading.next().done === true || input.length > MESSAGE_BYTES_MAX, true);
    }
    add([first]);
    hooks.before(socket, method, add);
  }

  function watchUpgrade(request: IncomingMessage, socket: Socket, head: Buffer): void {
    if (count++ === 0) log.waitForCopies();
    const [id, handshake] = [`${process.pid} ${threadId} ${count}`, handshakeOf(request)];
    const messagesOf = (isOfClient: boolean) => (input: Input) =>
      readMessages(input, MESSAGE_BYTES_MAX, (kind, bytes) => {
        if (kind === "text" && (isOfClient || ANSWER.test(bytes.toString("latin1", 0, 2))))
          log.note({ type: "socket", id, atMs: now(), isOfClient, text: bytes.toString() });
      });
    tap(socket, "push", messagesOf(true), head);
    tap(socket, "write", function* (input) {
      if (!(yield* input.line()).startsWith("HTTP/1.1 101")) return;
      while ((yield* input.line()) !== "");
      log.note({ type: "socket", id, atMs: now(), method: "WEBSOCKET", handshake });
      yield* messagesOf(false)(input);
    });
  }

  hooks.before(Server.prototype, "emit", (args) => {
    const [name, request, socket, head] = args as [string, IncomingMessage, Socket, Buffer];
    if (name === "upgrade" && request.headers.upgrade?.toLowerCase() === "websocket" && isWanted(request))
      watchUpgrade(request, socket, head);
  });
  hooks.before(ServerResponse.prototype, "writeHead", (_, response: ServerResponse) => {
    if (!isOn() || response.req.method !== "GET") return;
    function written(): void {
      const isStream = /^HTTP\S+ 200[^]*\ncontent-type: *text\/event-stream/i.test(headOf(response));
      if (isStream && isWanted(response.req))
        log.note({
          type: "socket",
          id: "",
          atMs: now(),
          method: "SSE",
          handshake: handshakeOf(response.req),
        });
    }
    later(() => hooks.safely(written));
  });
}

/**
 * Prefers `originalUrl`, because an Express router has stripped its prefix from `url` by the time of the
 * response.
 */
function handshakeOf({
  socket,
  headers,
  url,
  originalUrl = url,
}: IncomingMessage & { originalUrl?: string | undefined }): Handshake {
  return {
    port: socket.localPort ?? 0,
    url: `http://localhost:${socket.localPort}${originalUrl}`,
    headers: Object.entries(headers).map(([name, value]) => [name, String(value)]),
  };
}

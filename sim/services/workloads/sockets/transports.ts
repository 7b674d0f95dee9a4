/** Client connections over `ws`, `socket.io-client` and server-sent events. None of them reconnects. */
import type { EventEmitter } from "node:events";
import type * as ws from "ws";
import type { Data } from "../../../engine/contract/history.ts";
import { contentOf, jsonOrText } from "../../stores/store.ts";
import { createEventReader } from "./event-stream.ts";
import type { Message, SocketRequest } from "./socket-request.ts";

/** The server deliberately rejected or closed the connection. */
export class SocketRefusal extends Error {
  override readonly name = "SocketRefusal";
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** The `require` function and the global object of the machine on which the client runs. */
export interface Platform {
  readonly require: (name: string) => unknown;
  readonly global: typeof globalThis;
}

interface Events {
  readonly opened: () => void;
  /** @param kind a label for the message, such as `socket.io event room` */
  readonly received: (kind: string, data: Data) => void;
  readonly ended: (error: Error) => void;
}

export interface Transport {
  /** @returns the acknowledgement, if the message requests one */
  send(message: Message): Promise<unknown> | undefined;
  close(): void;
}

type Connect = (request: SocketRequest, events: Events, platform: Platform) => Transport;

/**
 * Close codes that mean a failure and not a rejection (RFC 6455, 7.4.1): going away, no close frame, and
 * server errors.
 */
const FAILURE_CODES = new Set([1001, 1006, 1011, 1012, 1013, 1014]);

const connectWebSocket: Connect = ({ url, headers: all }, { opened, received, ended }, { require }) => {
  const { "sec-websocket-protocol": protocols, ...headers } = all;
  const { WebSocket } = require("ws") as typeof ws;
  const socket = new WebSocket(url.href, protocols?.split(/ *, */), {
    headers,
    perMessageDeflate: false,
  });
  socket.on("open", opened).on("error", ended);
  socket.on("message", (data: Buffer) => received("WebSocket message", contentOf(data)));
  socket.on("unexpected-response", (_, { statusCode = 0 }) =>
    ended(new SocketRefusal(statusCode < 400 ? 404 : statusCode, `the upgrade got HTTP ${statusCode}`)),
  );
  socket.on("close", (code, reason) => {
    const text = `the WebSocket was closed with code ${code} ${String(reason)}`.trim();
    ended(FAILURE_CODES.has(code) ? new Error(text) : new SocketRefusal(403, text));
  });
  return {
    send({ args: [data = ""] }): undefined {
      socket.send(typeof data === "string" ? data : JSON.stringify(data));
    },
    close: () => socket.close(1000),
  };
};

interface IoSocket extends EventEmitter {
  /** False once the server has rejected the connection. */
  readonly active: boolean;
  onAny(listener: (event: string, ...args: unknown[]) => void): void;
  disconnect(): void;
}

/** Converts event arguments to one JSON value: a single argument as it is, and several as an array. */
export const valueOfArguments = (args: readonly unknown[]): Data =>
  JSON.parse(JSON.stringify(args.length > 1 ? args : (args[0] ?? null))) as Data;

const connectSocketIo: Connect = (
  { url, namespace, headers, auth },
  { opened, received, ended },
  { require },
) => {
  const { io } = require("socket.io-client") as { io: (url: string, options: object) => IoSocket };
  const socket = io(url.origin + namespace, {
    path: url.pathname,
    addTrailingSlash: url.pathname.endsWith("/"),
    query: Object.fromEntries(url.searchParams),
    extraHeaders: headers,
    auth,
    transports: ["websocket"],
    perMessageDeflate: false,
    reconnection: false,
    forceNew: true,
  });
  socket.on("connect", opened);
  socket.on("connect_error", ({ message, description }: Error & { description?: { message?: string } }) =>
    ended(socket.active ? new Error(description?.message ?? message) : new SocketRefusal(401, message)),
  );
  socket.on("disconnect", (reason: string) =>
    ended(reason === "io server disconnect" ? new SocketRefusal(403, reason) : new Error(reason)),
  );
  socket.onAny((event, ...args) => {
    if (typeof args.at(-1) === "function") (args.pop() as () => void)();
    received(`socket.io event ${event}`, valueOfArguments(args));
  });
  return {
    send: ({ event, args, hasAck }) =>
      hasAck
        ? new Promise(
            (resolve) =>
              void socket.emit(event, ...args, (...all: unknown[]) => resolve(valueOfArguments(all))),
          )
        : void socket.emit(event, ...args),
    close: () => socket.disconnect(),
  };
};

const connectEventStream: Connect = ({ url, headers }, { opened, received, ended }, { global }) => {
  const controller = new global.AbortController();
  async function read(): Promise<never> {
    const response = await global.fetch(url.href, {
      headers: { ...headers, accept: "text/event-stream" },
      redirect: "manual",
      signal: controller.signal,
    });
    if (response.status >= 400) throw new SocketRefusal(response.status, await response.text());
    if (response.headers.get("content-type")?.startsWith("text/event-stream") !== true)
      throw new SocketRefusal(404, "the answer is no stream of events");
    opened();
    const add = createEventReader((event, data) => received(`server-sent event ${event}`, jsonOrText(data)));
    for await (const bytes of response.body ?? []) add(bytes as Uint8Array);
    throw new SocketRefusal(410, "the stream has ended");
  }
  read().catch(ended);
  return { send: () => undefined, close: () => controller.abort() };
};

export const TRANSPORTS: Readonly<Record<string, Connect>> = {
  WEBSOCKET: connectWebSocket,
  SOCKETIO: connectSocketIo,
  SSE: connectEventStream,
};

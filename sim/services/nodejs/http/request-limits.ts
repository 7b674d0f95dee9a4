/**
 * Implements `headersTimeout` and `requestTimeout`. Node's HTTP server checks periodically for clients that
 * send a request too slowly, and this module moves that check to the simulated clock.
 */
import type http from "node:http";
import type { Socket } from "node:net";
import { hiddenOf, symbolOf } from "../internals.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { internalTimeout } from "../time/timers.ts";

/** Node's internal HTTP parser. Each connection has one. */
interface Parser {
  /** The most recent request whose headers are complete. */
  readonly incoming: object | null;
  [ON_MESSAGE_BEGIN]: (() => void) | null;
}

const ON_MESSAGE_BEGIN = 0;

interface Connections {
  /** Returns the parsers of connections that are in the middle of a request or have not sent one yet. */
  active(): Parser[];
  expired(headersTimeoutMs: number, requestTimeoutMs: number): Parser[];
}

interface Begun {
  readonly atMs: number;
  readonly before: object | null;
  isReported: boolean;
}

const CONNECTIONS = "http.server.connections";
const CHECKS = "http.server.connectionsCheckingInterval";

export function limitRequests(instance: ProgramInstance, server: http.Server): void {
  const inside = server as unknown as Record<symbol, unknown>;
  const { timers } = instance.machine;
  const begun = new WeakMap<Parser, Begun>();

  const follow = (socket: Socket): void => {
    const { parser } = socket as Socket & { readonly parser?: Parser | null };
    if (parser === undefined || parser === null) return;
    const begin = (): void =>
      void begun.set(parser, { atMs: timers.now().monoMs, before: parser.incoming, isReported: false });
    begin();
    parser[ON_MESSAGE_BEGIN] = begin;
  };
  server.on("connection", follow).on("secureConnection", follow);

  const connections = hiddenOf<Connections>(server, CONNECTIONS);
  connections.expired = (headersMs, requestMs) => {
    const nowMs = timers.now().monoMs;
    // As in Node, the headers timeout is capped at the request timeout.
    const headMs = requestMs > 0 ? Math.min(headersMs || Infinity, requestMs) : headersMs;
    return connections.active().filter((parser) => {
      const request = begun.get(parser);
      if (request === undefined || request.isReported) return false;
      const tookMs = nowMs - request.atMs;
      const hasHead = parser.incoming !== null && parser.incoming !== request.before;
      request.isReported =
        (!hasHead && headMs > 0 && tookMs > headMs) || (requestMs > 0 && tookMs > requestMs);
      return request.isReported;
    });
  };

  const checks = symbolOf(server, CHECKS);
  const real = inside[checks] as { readonly _onTimeout: () => void; readonly _idleTimeout: number };
  const { _onTimeout: callback, _idleTimeout: delayMs } = real;
  clearInterval(real as unknown as NodeJS.Timeout);
  inside[checks] = internalTimeout(instance, { callback, delayMs, isRepeating: true });
}

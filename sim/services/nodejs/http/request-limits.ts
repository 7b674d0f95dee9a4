/**
 * `headersTimeout` and `requestTimeout`. Now and then a server looks for clients that take too long with a request; here it does so by the
 * machine's clock.
 */
import type http from "node:http";
import type { Socket } from "node:net";
import type { ProgramInstance } from "../program-instance.ts";
import { internalTimeout } from "../time/timers.ts";

/** Node's own, one for each connection. */
interface Parser {
  /** The request whose head is there last. */
  readonly incoming: object | null;
  [ON_MESSAGE_BEGIN]: (() => void) | null;
}

const ON_MESSAGE_BEGIN = 0;

interface Connections {
  /** Those that are in the middle of a request, or have not sent any yet. */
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
  const symbolOf = (name: string): symbol =>
    Object.getOwnPropertySymbols(server).find(({ description }) => description === name) as symbol;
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

  const connections = inside[symbolOf(CONNECTIONS)] as Connections;
  connections.expired = (headersMs, requestMs) => {
    const nowMs = timers.now().monoMs;
    // As Node has it, the head has no more time than the whole request.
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

  const checks = symbolOf(CHECKS);
  const real = inside[checks] as { readonly _onTimeout: () => void; readonly _idleTimeout: number };
  const { _onTimeout: callback, _idleTimeout: delayMs } = real;
  clearInterval(real as unknown as NodeJS.Timeout);
  inside[checks] = internalTimeout(instance, { callback, delayMs, isRepeating: true });
}

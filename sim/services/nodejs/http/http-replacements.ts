/**
 * Makes the HTTP servers of simulated programs use the simulated clock for timeouts and the `Date` header.
 */
import http from "node:http";
import https from "node:https";
import net from "node:net";
import { type ProgramInstance, runningInstance } from "../program-instance.ts";
import { type Replacement, replaceMethod } from "../replacement.ts";
import { httpDateOf, namesDate } from "./date-header.ts";
import { limitRequests } from "./request-limits.ts";

interface Response extends http.ServerResponse {
  _header: string;
}

interface ServerInside {
  _listen2(...args: unknown[]): void;
}

/** The name of Node's internal `listening` listener, which starts the periodic check for slow clients. */
const BEGIN = "setupConnectionsTracking";
const DATE_LINE = /\r\nDate: [^\r]*\r\n/;

/**
 * Installs the simulated request timeouts before the program's `listening` listeners run, since those may
 * close the server.
 */
export function limitWhenListening(instance: ProgramInstance, server: http.Server): void {
  const begin = server.listeners("listening").find(({ name }) => name === BEGIN);
  if (begin === undefined) return;
  server.off("listening", begin as () => void);
  server.prependListener("listening", () => {
    Reflect.apply(begin, server, []);
    limitRequests(instance, server);
  });
}

const listening = (server: typeof http.Server | typeof https.Server): Replacement =>
  replaceMethod(server.prototype, "_listen2", () => {
    return function listen(this: http.Server, ...args: unknown[]): void {
      const instance = runningInstance();
      if (instance !== null) limitWhenListening(instance, this);
      (net.Server.prototype as unknown as ServerInside)._listen2.call(this, ...args);
    };
  });

export const httpReplacements: readonly Replacement[] = [
  listening(http.Server),
  listening(https.Server),

  replaceMethod(http.ServerResponse.prototype, "_storeHeader", (original: (...args: unknown[]) => void) => {
    return function storeHeader(this: Response, firstLine: unknown, headers: unknown): void {
      Reflect.apply(original, this, [firstLine, headers]);
      const instance = runningInstance();
      if (instance === null || !this.sendDate || this.hasHeader("date") || namesDate(headers)) return;
      this._header = this._header.replace(DATE_LINE, `\r\nDate: ${httpDateOf(instance)}\r\n`);
    };
  }),
];

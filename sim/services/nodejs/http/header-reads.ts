/**
 * Detects whether a program reads a given request header by name. Copying or logging all headers also reads
 * it, so each request gets an extra control header, and reads of the control header are subtracted.
 */
import { IncomingMessage } from "node:http";
import { replaceMethod } from "../replacement.ts";

const CONTROL_HEADER = "x-cache-sim-control";
export const CONTROL_VALUE = "sent-to-tell-a-copy-from-a-read";

/**
 * @param name the header name, in lower case
 * @param counts whether reads by the currently running code should count
 * @returns a function that stops watching and returns whether the header was read
 */
export function watchHeader(name: string, counts: () => boolean): () => boolean {
  let balance = 0;
  function note(asked: string): void {
    if (counts()) balance += Number(asked === name) - Number(asked === CONTROL_HEADER);
  }
  function spyOn(headers: object, key: string, given: unknown): void {
    let value = given;
    Object.defineProperty(headers, key, {
      get: () => (note(key), value),
      set(next: unknown) {
        value = next;
      },
      enumerable: true,
      configurable: true,
    });
  }
  const replacements = [
    // Node's parser calls this method before any listener receives the request.
    replaceMethod(IncomingMessage.prototype, "_addHeaderLines", (add: (...args: unknown[]) => void) => {
      return function addHeaderLines(this: IncomingMessage, ...args: unknown[]): void {
        add.apply(this, args);
        if (!counts() || !(name in this.headers) || CONTROL_HEADER in this.headers) return;
        spyOn(this.headers, name, this.headers[name]);
        spyOn(this.headers, CONTROL_HEADER, CONTROL_VALUE);
        this.rawHeaders.push(CONTROL_HEADER, CONTROL_VALUE);
      };
    }),
    replaceMethod(Headers.prototype, "get", (get: Headers["get"]) => {
      return function watched(this: Headers, asked: string): string | null {
        const value = get.call(this, asked);
        if (value !== null) note(asked.toLowerCase());
        return value;
      };
    }),
  ];
  for (const each of replacements) each.install();
  return () => {
    for (const each of replacements) each.remove();
    return balance > 0;
  };
}

/**
 * Makes readline's `crlfDelay`, the longest gap between the CR and LF of one line ending, use the simulated
 * clock.
 */
import { createInterface, Interface } from "node:readline";
import { PassThrough } from "node:stream";
import { runningInstance } from "../program-instance.ts";
import { type Replacement, replaceProperty } from "../replacement.ts";

interface Reader {
  readonly crlfDelay: number;
}

/**
 * The symbol under which Node stores the real time of the last CR, or 0. Node compares it with the real
 * clock.
 */
const RETURN_AT = Object.getOwnPropertySymbols(createInterface({ input: new PassThrough() })).filter(
  ({ description }) => description === "_sawReturnAt",
);

/**
 * When each reader last saw a CR, by the simulated clock, or by the real clock outside simulated programs.
 */
const returns = new WeakMap<Reader, number>();

const nowMs = (): number => runningInstance()?.watch.now().wallMs ?? Date.now();

/** The common base prototype of the callback and promise versions of `readline.Interface`. */
const shared = Object.getPrototypeOf(Interface.prototype) as object;

export const lineEndReplacements: readonly Replacement[] = RETURN_AT.map((name) =>
  replaceProperty(shared, name, {
    get(this: Reader): number {
      const atMs = returns.get(this);
      // Returning Infinity makes Node's comparison with the real clock treat the CR as recent.
      return atMs !== undefined && nowMs() - atMs <= this.crlfDelay ? Infinity : 0;
    },
    set(this: Reader, realMs: number) {
      if (realMs === 0) returns.delete(this);
      else returns.set(this, nowMs());
    },
  }),
);

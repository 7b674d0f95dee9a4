/** `crlfDelay` of `node:readline`: whether a "\n" belongs to the "\r" before it goes by the machine's clock. */
import { createInterface, Interface } from "node:readline";
import { PassThrough } from "node:stream";
import { runningInstance } from "../program-instance.ts";
import { type Replacement, replaceProperty } from "../replacement.ts";

interface Reader {
  readonly crlfDelay: number;
}

/** Where Node notes the real time of the last "\r", or 0. It compares that with the real clock. */
const RETURN_AT = Object.getOwnPropertySymbols(createInterface({ input: new PassThrough() })).filter(
  ({ description }) => description === "_sawReturnAt",
);

/** By the clock of the machine, or by the real one outside of programs. */
const returns = new WeakMap<Reader, number>();

const nowMs = (): number => runningInstance()?.watch.now().wallMs ?? Date.now();

/** Readers with callbacks and those with promises have one class in common. */
const shared = Object.getPrototypeOf(Interface.prototype) as object;

export const lineEndReplacements: readonly Replacement[] = RETURN_AT.map((name) =>
  replaceProperty(shared, name, {
    get(this: Reader): number {
      const atMs = returns.get(this);
      // Infinity is recent enough for any real time.
      return atMs !== undefined && nowMs() - atMs <= this.crlfDelay ? Infinity : 0;
    },
    set(this: Reader, realMs: number) {
      if (realMs === 0) returns.delete(this);
      else returns.set(this, nowMs());
    },
  }),
);

/**
 * Makes zlib deterministic. Node compresses on other threads, which finish at unpredictable times. Here the
 * work runs synchronously, and the callback runs in the next event loop turn.
 */
import { compressionHandles } from "../internals.ts";
import { holdUntilNextTurn, runningInstance } from "../program-instance.ts";
import { type Replacement, replaceMethod } from "../replacement.ts";

interface Handle {
  writeSync(...args: readonly unknown[]): void;
}

type Callback = (this: Handle) => void;

/** The callback that each handle calls after processing a chunk. */
const callbacks = new WeakMap<Handle, Callback>();

export const compressionReplacements: readonly Replacement[] = compressionHandles().flatMap((prototype) => [
  replaceMethod(prototype, "init", (original: (...args: readonly unknown[]) => unknown) => {
    return function init(this: Handle, ...args: readonly unknown[]): unknown {
      const callback = args.find((each) => typeof each === "function");
      if (callback !== undefined) callbacks.set(this, callback as Callback);
      return Reflect.apply(original, this, args);
    };
  }),
  replaceMethod(prototype, "write", (original: (...args: readonly unknown[]) => unknown) => {
    return function write(this: Handle, ...args: readonly unknown[]): unknown {
      const instance = runningInstance();
      const callback = callbacks.get(this);
      if (instance === null || callback === undefined) return Reflect.apply(original, this, args);
      this.writeSync(...args);
      holdUntilNextTurn(instance, "Zlib", () => callback.call(this));
      return undefined;
    };
  }),
]);

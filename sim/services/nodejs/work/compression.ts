/**
 * Compression, which Node does in other threads, so that it is done when it is done. For a simulated program it is done at once, and the
 * program learns of it in the next turn.
 */
import { compressionHandles } from "../internals.ts";
import { nextTurn, runningInstance } from "../program-instance.ts";
import { type Replacement, replaceMethod } from "../replacement.ts";

interface Handle {
  writeSync(...args: readonly unknown[]): void;
}

type Callback = (this: Handle) => void;

/** The callback of each handle, for a chunk that is done. */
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
      instance.hold(1, "Zlib");
      nextTurn(instance, () => {
        instance.hold(-1, "Zlib");
        callback.call(this);
      });
      return undefined;
    };
  }),
]);

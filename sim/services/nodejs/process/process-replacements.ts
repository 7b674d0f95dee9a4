/** Patches the real `process`, which Node's built-in modules use even when a simulated program calls them. */
import { Readable } from "node:stream";
import { runningInstance } from "../program-instance.ts";
import { type Replacement, replaceMethod } from "../replacement.ts";

/**
 * The warnings that are forwarded to programs. Node emits the others only once per real process, which many
 * instances share.
 */
const EACH_TIME = /^(?:Possible EventEmitter memory leak|Count for )/;

type EmitWarning = (warning: string | Error, ...rest: readonly unknown[]) => void;

type Pipe = (this: Readable, to: { readonly _isStdio?: boolean } | undefined, options?: object) => unknown;

export const processReplacements: readonly Replacement[] = [
  // `path.resolve` calls `process.cwd`, and must get the program's working directory.
  replaceMethod(process, "cwd", (original: () => string) => () => runningInstance()?.folder ?? original()),

  // `pipe` never ends stdout or stderr, but it recognizes only those of the real process.
  replaceMethod(Readable.prototype, "pipe", (original: Pipe): Pipe => {
    return function pipe(to, options) {
      return original.call(this, to, to?._isStdio === true ? { ...options, end: false } : options);
    };
  }),

  replaceMethod(process, "emitWarning", (original: EmitWarning): EmitWarning => (warning, ...rest) => {
    const instance = runningInstance();
    if (instance === null) original(warning, ...rest);
    else if (EACH_TIME.test(warning instanceof Error ? warning.message : warning))
      instance.warn(warning, ...rest);
  }),
];

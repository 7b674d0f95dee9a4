/** What Node's own modules ask the real `process` for, on behalf of a simulated program. */
import { Readable } from "node:stream";
import { runningInstance } from "../program-instance.ts";
import { type Replacement, replaceMethod } from "../replacement.ts";

/** All others come once a process, which many instances share. */
const EACH_TIME = /^(?:Possible EventEmitter memory leak|Count for )/;

type EmitWarning = (warning: string | Error, ...rest: readonly unknown[]) => void;

type Pipe = (this: Readable, to: { readonly _isStdio?: boolean } | undefined, options?: object) => unknown;

export const processReplacements: readonly Replacement[] = [
  // `path.resolve` begins there.
  replaceMethod(process, "cwd", (original: () => string) => () => runningInstance()?.folder ?? original()),

  // A pipe leaves the standard output and error open, and knows only those of the real process.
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

/**
 * Notices id generators that keep state between seeds, such as the pool of nanoid. A script's modules are loaded only once, so
 * that state cannot be reset, and the user is warned instead.
 */
import { callSubstitute } from "../../kernel/guard.ts";
import { placeOf, type ScriptLoop } from "./script-loop.ts";

/** More than any single id or key needs. */
const POOL_BYTES_MIN = 128;

/** The run that first filled each buffer. */
const firstRuns = new WeakMap<object, symbol>();

type Fill = (buffer: ArrayBufferView, ...rest: never[]) => unknown;

/** Wraps a function that fills a buffer of its caller with random bytes. */
export function watchRandomState(loop: ScriptLoop, fill: Fill): Fill {
  const run = Symbol("run");
  const reported = new WeakSet<object>();
  return (buffer, ...rest) => {
    const result = fill(buffer, ...rest);
    if (!firstRuns.has(buffer)) firstRuns.set(buffer, run);
    if (reported.has(buffer) || (firstRuns.get(buffer) === run && buffer.byteLength < POOL_BYTES_MIN))
      return result;
    reported.add(buffer);
    const call = {};
    Error.captureStackTrace(call, callSubstitute);
    loop.warnings.add(
      `the code ${placeOf(call)} seems to keep random state between seeds, so a seed may get other ids when it runs alone. ` +
        "To repeat a failure exactly, run the same tests and seeds again, or make ids with crypto.randomUUID()",
    );
    return result;
  };
}

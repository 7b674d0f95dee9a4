/**
 * Warns about random ids that do not depend on the seed alone. A script's modules are loaded only once,
 * before the simulator replaces the random number functions. Any random state or function that a module has
 * saved by then cannot be replaced.
 */
// oxlint-disable-next-line no-restricted-imports -- The real random bytes are never used.
import { randomFill } from "node:crypto";
import { callSubstitute, FORBIDDEN } from "../../kernel/guard.ts";
import { placeOf, type ScriptLoop } from "./script-loop.ts";

/** A buffer of this size is taken to be a pool, because no single id or key needs that many bytes. */
const POOL_BYTES_MIN = 128;

/** For each buffer, the simulation run that first filled it with random bytes. */
const firstRuns = new WeakMap<object, symbol>();

type Fill = (buffer: ArrayBufferView, ...rest: never[]) => unknown;

/** Wraps a function that fills a buffer of its caller with random bytes, such as the pool of nanoid. */
export function watchRandomState(loop: ScriptLoop, fill: Fill): Fill {
  const run = Symbol("run");
  const reported = new WeakSet<object>();
  return (buffer, ...rest) => {
    const result = fill(buffer, ...rest);
    if (!firstRuns.has(buffer)) firstRuns.set(buffer, run);
    if (reported.has(buffer) || (firstRuns.get(buffer) === run && buffer.byteLength < POOL_BYTES_MIN))
      return result;
    reported.add(buffer);
    loop.warnings.add(
      `the code ${callerPlace()} seems to keep random state between seeds, so a seed may get other ids when it runs alone. ` +
        "To repeat a failure exactly, run the same tests and seeds again, or make ids with crypto.randomUUID()",
    );
    return result;
  };
}

/**
 * Replaces the `run` method of Node's native random-bytes job. It adds a warning, and then lets the original
 * method run.
 */
export function warnOfRealBytes(loop: ScriptLoop): typeof FORBIDDEN {
  loop.warnings.add(
    `the code ${callerPlace()} stored a function of node:crypto before the script, so its random bytes do not come from the seed, ` +
      "and a failure may not repeat. Call the function through its module, as in crypto.randomBytes(16)",
  );
  return FORBIDDEN;
}

function callerPlace(): string {
  const call = {};
  Error.captureStackTrace(call, callSubstitute);
  return placeOf(call);
}

let randomJob: Promise<object | null> | undefined;

/**
 * Finds an instance of the native job that Node.js uses to generate random bytes. The job is only visible
 * from inside its own callback.
 */
export function findRandomJob(): Promise<object | null> {
  return (randomJob ??= new Promise((resolve) => {
    randomFill(new Uint8Array(1), function filled(this: object | undefined) {
      resolve(this ?? null);
    });
  }));
}

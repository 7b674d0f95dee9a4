import { setFlagsFromString } from "node:v8";

const FLAGS = [
  // A run goes through thousands of functions of which none is hot, and each worker thread compiles them all for itself. With
  // V8's own bound of 920 bytes that is 40 % of the CPU time of a thousand runs, and the code is no faster for it.
  "--max-inlined-bytecode-size-cumulative=100",
  // Workers use all cores already, so threads that help with a collection only add the cost of sharing it.
  "--no-parallel-scavenge",
  // Whether an object survives depends on when its run ends, and not on where it was made. Each guess discards optimized code.
  "--no-allocation-site-pretenuring",
  // In MB. A worker would otherwise mark its whole heap several times while it loads its code.
  "--initial-old-space-size=128",
  // Ten times V8's own. PGlite has thousands of functions that run often enough to be optimized, and too rarely to make up for it.
  "--wasm-tiering-budget=18000000",
];

/** Fits V8 to many short runs. Must be called before the worker threads start; it changes no result. */
export function tuneV8(): void {
  for (const flag of FLAGS) setFlagsFromString(flag);
}

const LARGE_HEAP_FROM_OPERATIONS = 200_000;

/** V8 lets a heap grow to four times its live size before it collects. With the history of a long run, that would be gigabytes. */
export function limitHeapGrowth(operationCount: number): void {
  if (operationCount >= LARGE_HEAP_FROM_OPERATIONS) setFlagsFromString("--heap-growing-percent=25");
}

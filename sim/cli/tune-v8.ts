import { setFlagsFromString } from "node:v8";

const FLAGS = [
  // Limit inlining. A run calls thousands of functions, none of them hot, and each worker thread compiles
  // them all separately. With V8's default limit of 920 bytes, compiling takes 40% of the CPU time of 1,000
  // runs, without making the code faster.
  "--max-inlined-bytecode-size-cumulative=100",
  // The workers already use all cores, so parallel garbage collection would only add coordination overhead.
  "--no-parallel-scavenge",
  // Do not predict lifetimes by allocation site. An object lives until its run ends, and each wrong guess by
  // V8 deoptimizes code.
  "--no-allocation-site-pretenuring",
  // Start with a heap of 128 MB. With a smaller one, a worker would run several full collections while
  // loading its code.
  "--initial-old-space-size=128",
  // Optimize WebAssembly ten times later than V8's default. PGlite has thousands of functions that run too
  // rarely to repay the cost.
  "--wasm-tiering-budget=18000000",
];

/** Tunes V8 for many short runs, without changing any result. Must be called before worker threads start. */
export function tuneV8(): void {
  for (const flag of FLAGS) setFlagsFromString(flag);
}

const LARGE_HEAP_FROM_OPERATIONS = 200_000;

/**
 * Limits heap growth for very long runs. V8's default of four times the live size would amount to gigabytes.
 */
export function limitHeapGrowth(operationCount: number): void {
  if (operationCount >= LARGE_HEAP_FROM_OPERATIONS) setFlagsFromString("--heap-growing-percent=25");
}

/** Optimizing PGlite is 40 % of the CPU time of its start, and the few queries of a test do not make up for it. */
export const LATE_WASM_TIERING = "--wasm-tiering-budget=500000000";

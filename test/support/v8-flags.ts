/**
 * Delays V8's optimization of WebAssembly. Optimizing PGlite takes 40% of the CPU time of its start, which a
 * test's few queries never win back.
 */
export const LATE_WASM_TIERING = "--wasm-tiering-budget=500000000";

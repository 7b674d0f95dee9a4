import type { EdgeCheck } from "../edge-check.ts";

/** The checks of single calls, batches and listings. */
export const CALL_CHECKS: readonly EdgeCheck[] = [];

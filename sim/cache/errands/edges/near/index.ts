import type { EdgeCheck } from "../edge-check.ts";

/** The checks of near copies, and following changes. */
export const NEAR_CHECKS: readonly EdgeCheck[] = [];

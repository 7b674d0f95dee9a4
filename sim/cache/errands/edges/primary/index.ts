import type { EdgeCheck } from "../edge-check.ts";

/** The checks of the policy `async-primary`. */
export const PRIMARY_CHECKS: readonly EdgeCheck[] = [];

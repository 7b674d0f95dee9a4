import type { EdgeCheck } from "../edge-check.ts";

/** The checks of changes of members. */
export const MEMBER_CHECKS: readonly EdgeCheck[] = [];

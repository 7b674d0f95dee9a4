import type { EdgeCheck } from "../edge-check.ts";

/** The checks of work in the background, and times to live. */
export const BACKGROUND_CHECKS: readonly EdgeCheck[] = [];

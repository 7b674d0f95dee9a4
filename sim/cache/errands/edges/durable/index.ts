import type { EdgeCheck } from "../edge-check.ts";

/** The checks of journals, snapshots and restarts. */
export const DURABLE_CHECKS: readonly EdgeCheck[] = [];

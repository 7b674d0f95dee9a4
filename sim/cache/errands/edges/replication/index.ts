import type { EdgeCheck } from "../edge-check.ts";

/** The checks of quorums and replicas. */
export const REPLICATION_CHECKS: readonly EdgeCheck[] = [];

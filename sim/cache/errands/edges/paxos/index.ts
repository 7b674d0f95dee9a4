import type { EdgeCheck } from "../edge-check.ts";

/** The checks of the policy `paxos`. */
export const PAXOS_CHECKS: readonly EdgeCheck[] = [];

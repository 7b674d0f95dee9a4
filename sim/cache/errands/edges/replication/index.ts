import type { EdgeCheck } from "../edge-check.ts";
import { checkFollowingOwners } from "./following-owners.ts";
import { checkLastMoments } from "./last-moments.ts";
import { checkLoadsInPlace } from "./loads-in-place.ts";
import { checkRenewedValues } from "./renewed-values.ts";
import { checkQuorumParts, checkRepairParts } from "./replica-parts.ts";
import { checkAbdReads, checkAbdWrites, checkQuorumReads, checkQuorumWrites } from "./staged-policies.ts";

/** The checks of quorums and replicas. */
export const REPLICATION_CHECKS: readonly EdgeCheck[] = [
  checkQuorumParts,
  checkRepairParts,
  checkAbdReads,
  checkAbdWrites,
  checkQuorumReads,
  checkQuorumWrites,
  checkFollowingOwners,
  checkLoadsInPlace,
  checkRenewedValues,
  checkLastMoments,
];

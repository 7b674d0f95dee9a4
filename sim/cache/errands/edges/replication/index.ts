import type { EdgeChecks } from "../edge-check.ts";
import { checkFollowingOwners } from "./following-owners.ts";
import { checkLastMoments } from "./last-moments.ts";
import { checkLoadsInPlace } from "./loads-in-place.ts";
import { checkMissedWrites } from "./missed-writes.ts";
import { checkRenewedValues } from "./renewed-values.ts";
import { checkQuorumParts, checkRepairParts } from "./replica-parts.ts";
import { checkCosts, checkHedgedReads, checkLastKeys } from "./round-trips.ts";
import { checkAbdReads, checkAbdWrites, checkQuorumReads, checkQuorumWrites } from "./staged-policies.ts";
import { checkLostConfirmation, checkRenewedMeanwhile } from "./unheard-answers.ts";
import { checkWrongStamps } from "./wrong-stamps.ts";

/** The checks of quorums and replicas. */
export const REPLICATION_CHECKS = {
  "abd-reads": checkAbdReads,
  "abd-writes": checkAbdWrites,
  costs: checkCosts,
  "following-owners": checkFollowingOwners,
  "hedged-reads": checkHedgedReads,
  "last-keys": checkLastKeys,
  "last-moments": checkLastMoments,
  "loads-in-place": checkLoadsInPlace,
  "lost-confirmation": checkLostConfirmation,
  "missed-writes": checkMissedWrites,
  "quorum-parts": checkQuorumParts,
  "quorum-reads": checkQuorumReads,
  "quorum-writes": checkQuorumWrites,
  "renewed-meanwhile": checkRenewedMeanwhile,
  "renewed-values": checkRenewedValues,
  "repair-parts": checkRepairParts,
  "wrong-stamps": checkWrongStamps,
} as const satisfies Partial<EdgeChecks>;

import type { Fuzzer } from "../harness/fuzzer.ts";
import { checkFollowingReplicas } from "./followers.ts";
import { checkReadsNearExpiry } from "./expiry-agreement.ts";
import { checkLoadsInPlace } from "./loads-in-place.ts";
import { checkMissedWrites } from "./missed-writes.ts";
import { checkRenewedValues } from "./renewed-values.ts";
import { checkQuorumParts, checkRepairParts } from "./replica-parts.ts";
import { checkCosts, checkHedgedReads, checkRecentKeyCache } from "./round-trips.ts";
import { checkAbdReads, checkAbdWrites, checkQuorumReads, checkQuorumWrites } from "./scripted-policies.ts";
import { checkLostConfirmation, checkRenewedMeanwhile } from "./lost-replies.ts";
import { checkSkewedTimestamps } from "./skewed-timestamps.ts";

export const REPLICATION_FUZZERS = {
  "abd-reads": checkAbdReads,
  "abd-writes": checkAbdWrites,
  costs: checkCosts,
  "following-owners": checkFollowingReplicas,
  "hedged-reads": checkHedgedReads,
  "last-keys": checkRecentKeyCache,
  "last-moments": checkReadsNearExpiry,
  "loads-in-place": checkLoadsInPlace,
  "lost-confirmation": checkLostConfirmation,
  "missed-writes": checkMissedWrites,
  "quorum-parts": checkQuorumParts,
  "quorum-reads": checkQuorumReads,
  "quorum-writes": checkQuorumWrites,
  "renewed-meanwhile": checkRenewedMeanwhile,
  "renewed-values": checkRenewedValues,
  "repair-parts": checkRepairParts,
  "wrong-stamps": checkSkewedTimestamps,
} as const satisfies Record<string, Fuzzer>;

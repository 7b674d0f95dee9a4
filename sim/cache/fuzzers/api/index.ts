import type { Fuzzer } from "../harness/fuzzer.ts";
import { checkAskedMembers } from "./ask-during-reconfiguration.ts";
import { checkBatches, checkBatchDuringOutages } from "./batches.ts";
import { checkInterruptedCalls } from "./interrupted-calls.ts";
import { checkCallArguments } from "./call-arguments.ts";
import { checkCutOffWriters, checkWritesOverCapacity } from "./concurrent-writes.ts";
import { checkSingleNodeCalls, checkClusterCalls } from "./every-call.ts";
import { checkSums } from "./increment.ts";
import { checkLargeValues, checkOvertakenValues } from "./large-values.ts";
import { checkPartitionedListing, checkListingDuringRebalance, checkHashCollisionPages } from "./listings.ts";
import { checkJitter, checkPeeks, checkEventLoopYielding } from "./single-node-calls.ts";
import { checkLongKeys } from "./long-keys.ts";
import { checkLostNetworks } from "./network-loss.ts";
import { checkManyKeys } from "./many-keys.ts";
import { checkCountDuringRebalance } from "./count-during-reconfiguration.ts";
import { checkNodeGuarantees } from "./guarantees.ts";
import { checkPageSizes } from "./page-sizes.ts";
import { checkPeerRequests } from "./ask.ts";
import { checkRetryPhases } from "./retry-phases.ts";
import { checkRetryWaits } from "./retry-backoff.ts";
import { checkSilentReplicas } from "./silent-replicas.ts";
import { checkExpiryDuringRead, checkDefaultDeadlines } from "./slow-replies.ts";
import { checkPolicyExceptions } from "./policy-errors.ts";
import { checkUnreadableValue } from "./unreadable-values.ts";
import { checkValueTypesByMethod } from "./value-types.ts";

export const API_FUZZERS = {
  "asked-members": checkAskedMembers,
  batches: checkBatches,
  "broken-calls": checkInterruptedCalls,
  "call-arguments": checkCallArguments,
  "calls-alone": checkSingleNodeCalls,
  "calls-together": checkClusterCalls,
  "changing-silence": checkBatchDuringOutages,
  "cut-off-pages": checkPartitionedListing,
  "cut-off-writers": checkCutOffWriters,
  jitter: checkJitter,
  "large-values": checkLargeValues,
  "late-hits": checkExpiryDuringRead,
  "long-keys": checkLongKeys,
  "lost-networks": checkLostNetworks,
  "many-keys": checkManyKeys,
  "moved-count": checkCountDuringRebalance,
  "moved-pages": checkListingDuringRebalance,
  "node-promises": checkNodeGuarantees,
  "overtaken-values": checkOvertakenValues,
  "page-sizes": checkPageSizes,
  peeks: checkPeeks,
  "program-questions": checkPeerRequests,
  "retry-phases": checkRetryPhases,
  "retry-waits": checkRetryWaits,
  "silent-owners": checkSilentReplicas,
  sums: checkSums,
  "thrown-policies": checkPolicyExceptions,
  "turns-of-others": checkEventLoopYielding,
  "twin-keys": checkHashCollisionPages,
  "unreadable-value": checkUnreadableValue,
  "usual-deadlines": checkDefaultDeadlines,
  "ways-of-values": checkValueTypesByMethod,
  "writes-beyond-room": checkWritesOverCapacity,
} as const satisfies Record<string, Fuzzer>;

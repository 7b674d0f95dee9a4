import type { Fuzzer } from "../harness/fuzzer.ts";
import { checkBarrierAnswers } from "./barrier-replies.ts";
import { checkPurgePacing } from "./expiry-pacing.ts";
import { checkBusyBarriers } from "./barriers-under-load.ts";
import { checkCountedRepairs } from "./in-flight-repairs.ts";
import { checkComparisonOnFullNode, checkHandoverToFullNode } from "./full-replicas.ts";
import { checkEqualReplicas } from "./anti-entropy.ts";
import { checkPurgeInChangeFeed, checkPurgeDuringPartition } from "./tombstone-grace.ts";
import { checkPullResponses } from "./pull-pages.ts";
import { checkHintedHandoff } from "./hinted-handoff.ts";
import { checkIdleNodes } from "./idle-timers.ts";
import { checkLoggedStatistics } from "./logged-statistics.ts";
import { checkLocalPurging } from "./local-expiry.ts";
import { checkRefusedRecords, checkSlowRounds } from "./reclaimed-space.ts";
import { checkPassedBarriers } from "./barriers.ts";
import { checkPingRounds } from "./health-checks.ts";
import { checkRepairPace } from "./repair-pace.ts";
import { checkTimeConversion } from "../ttl/relative-messages.ts";
import { checkWallClockSteps } from "../ttl/wall-clock-steps.ts";
import { checkSettledOrder } from "./tombstone-queue.ts";
import { checkTombstoneCollection } from "./tombstone-collection.ts";
import { checkLongSearches, checkShortSteps } from "./short-steps.ts";
import { checkStampedFrames } from "../ttl/stamped-frames.ts";
import { checkSupervisedWork } from "./supervision.ts";
import { checkTombstoneConfirmations } from "./hold-requests.ts";
import { checkPullCompleteness } from "./pulls.ts";

export const REPAIR_FUZZERS = {
  "barrier-answers": checkBarrierAnswers,
  "brisk-clearing": checkPurgePacing,
  "busy-barriers": checkBusyBarriers,
  "counted-repairs": checkCountedRepairs,
  "cramped-comparison": checkComparisonOnFullNode,
  "cramped-handover": checkHandoverToFullNode,
  "equal-replicas": checkEqualReplicas,
  "followed-forgetting": checkPurgeInChangeFeed,
  "forgotten-beside-silent": checkPurgeDuringPartition,
  "given-pages": checkPullResponses,
  "handed-hints": checkHintedHandoff,
  "idle-nodes": checkIdleNodes,
  "logged-statistics": checkLoggedStatistics,
  "lone-clearing": checkLocalPurging,
  "long-searches": checkLongSearches,
  "passed-barriers": checkPassedBarriers,
  "ping-rounds": checkPingRounds,
  "refused-records": checkRefusedRecords,
  "repair-pace": checkRepairPace,
  "restated-times": checkTimeConversion,
  "set-walls": checkWallClockSteps,
  "settled-order": checkSettledOrder,
  "settled-together": checkTombstoneCollection,
  "short-steps": checkShortSteps,
  "slow-rounds": checkSlowRounds,
  "stamped-frames": checkStampedFrames,
  "supervised-work": checkSupervisedWork,
  "vouched-records": checkTombstoneConfirmations,
  "whole-pulls": checkPullCompleteness,
} as const satisfies Record<string, Fuzzer>;

import type { Fuzzer } from "../harness/fuzzer.ts";
import { checkBarrierAnswers } from "./barrier-replies.ts";
import { checkBriskClearing } from "./expiry-pacing.ts";
import { checkBusyBarriers } from "./barriers-under-load.ts";
import { checkCountedRepairs } from "./in-flight-repairs.ts";
import { checkCrampedComparison, checkCrampedHandover } from "./full-replicas.ts";
import { checkEqualReplicas } from "./anti-entropy.ts";
import { checkFollowedForgetting, checkForgottenBesideSilent } from "./tombstone-grace.ts";
import { checkGivenPages } from "./pull-pages.ts";
import { checkHandedHints } from "./hinted-handoff.ts";
import { checkIdleNodes } from "./idle-timers.ts";
import { checkLoggedStatistics } from "./logged-statistics.ts";
import { checkLoneClearing } from "./local-expiry.ts";
import { checkRefusedRecords, checkSlowRounds } from "./reclaimed-space.ts";
import { checkPassedBarriers } from "./barriers.ts";
import { checkPingRounds } from "./health-checks.ts";
import { checkRepairPace } from "./repair-pace.ts";
import { checkRestatedTimes } from "../ttl/relative-messages.ts";
import { checkSetWalls } from "../ttl/wall-clock-steps.ts";
import { checkSettledOrder } from "./tombstone-queue.ts";
import { checkSettledTogether } from "./tombstone-collection.ts";
import { checkLongSearches, checkShortSteps } from "./short-steps.ts";
import { checkStampedFrames } from "../ttl/stamped-frames.ts";
import { checkSupervisedWork } from "./supervision.ts";
import { checkVouchedRecords } from "./hold-requests.ts";
import { checkWholePulls } from "./pulls.ts";

/** The fuzzers of background work, such as repair, expiry and health checks. */
export const REPAIR_FUZZERS = {
  "barrier-answers": checkBarrierAnswers,
  "brisk-clearing": checkBriskClearing,
  "busy-barriers": checkBusyBarriers,
  "counted-repairs": checkCountedRepairs,
  "cramped-comparison": checkCrampedComparison,
  "cramped-handover": checkCrampedHandover,
  "equal-replicas": checkEqualReplicas,
  "followed-forgetting": checkFollowedForgetting,
  "forgotten-beside-silent": checkForgottenBesideSilent,
  "given-pages": checkGivenPages,
  "handed-hints": checkHandedHints,
  "idle-nodes": checkIdleNodes,
  "logged-statistics": checkLoggedStatistics,
  "lone-clearing": checkLoneClearing,
  "long-searches": checkLongSearches,
  "passed-barriers": checkPassedBarriers,
  "ping-rounds": checkPingRounds,
  "refused-records": checkRefusedRecords,
  "repair-pace": checkRepairPace,
  "restated-times": checkRestatedTimes,
  "set-walls": checkSetWalls,
  "settled-order": checkSettledOrder,
  "settled-together": checkSettledTogether,
  "short-steps": checkShortSteps,
  "slow-rounds": checkSlowRounds,
  "stamped-frames": checkStampedFrames,
  "supervised-work": checkSupervisedWork,
  "vouched-records": checkVouchedRecords,
  "whole-pulls": checkWholePulls,
} as const satisfies Record<string, Fuzzer>;

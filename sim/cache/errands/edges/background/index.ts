import type { EdgeChecks } from "../edge-check.ts";
import { checkBarrierAnswers } from "./barrier-answers.ts";
import { checkBriskClearing } from "./brisk-clearing.ts";
import { checkBusyBarriers } from "./busy-barriers.ts";
import { checkCountedRepairs } from "./counted-repairs.ts";
import { checkCrampedComparison, checkCrampedHandover } from "./cramped-replicas.ts";
import { checkEqualReplicas } from "./equal-replicas.ts";
import { checkFollowedForgetting, checkForgottenBesideSilent } from "./forgotten-deletions.ts";
import { checkGivenPages } from "./given-pages.ts";
import { checkHandedHints } from "./handed-hints.ts";
import { checkIdleNodes } from "./idle-nodes.ts";
import { checkLoggedStatistics } from "./logged-statistics.ts";
import { checkLoneClearing } from "./lone-clearing.ts";
import { checkRefusedRecords, checkSlowRounds } from "./made-room.ts";
import { checkPassedBarriers } from "./passed-barriers.ts";
import { checkPingRounds } from "./ping-rounds.ts";
import { checkRepairPace } from "./repair-pace.ts";
import { checkRestatedTimes } from "./restated-times.ts";
import { checkSetWalls } from "./set-walls.ts";
import { checkSettledOrder } from "./settled-order.ts";
import { checkSettledTogether } from "./settled-together.ts";
import { checkLongSearches, checkShortSteps } from "./short-steps.ts";
import { checkStampedFrames } from "./stamped-frames.ts";
import { checkSupervisedWork } from "./supervised-work.ts";
import { checkVouchedRecords } from "./vouched-records.ts";
import { checkWholePulls } from "./whole-pulls.ts";

/** The checks of work in the background. */
export const BACKGROUND_CHECKS = {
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
} as const satisfies Partial<EdgeChecks>;

import type { EdgeCheck } from "../edge-check.ts";
import { checkBarrierAnswers } from "./barrier-answers.ts";
import { checkBriskClearing } from "./brisk-clearing.ts";
import { checkCountedLives } from "./counted-lives.ts";
import { checkEqualReplicas } from "./equal-replicas.ts";
import { checkGivenPages } from "./given-pages.ts";
import { checkHandedHints } from "./handed-hints.ts";
import { checkLoggedStatistics } from "./logged-statistics.ts";
import { checkLoneClearing } from "./lone-clearing.ts";
import { checkPassedBarriers } from "./passed-barriers.ts";
import { checkPingRounds } from "./ping-rounds.ts";
import { checkRepairPace } from "./repair-pace.ts";
import { checkRestatedTimes } from "./restated-times.ts";
import { checkSetWalls } from "./set-walls.ts";
import { checkSettledTogether } from "./settled-together.ts";
import { checkStampedFrames } from "./stamped-frames.ts";
import { checkSupervisedWork } from "./supervised-work.ts";
import { checkVouchedRecords } from "./vouched-records.ts";
import { checkWholePulls } from "./whole-pulls.ts";

/** The checks of work in the background, and times to live. */
export const BACKGROUND_CHECKS: readonly EdgeCheck[] = [
  checkBarrierAnswers,
  checkBriskClearing,
  checkCountedLives,
  checkEqualReplicas,
  checkGivenPages,
  checkHandedHints,
  checkLoggedStatistics,
  checkLoneClearing,
  checkPassedBarriers,
  checkPingRounds,
  checkRepairPace,
  checkRestatedTimes,
  checkSetWalls,
  checkSettledTogether,
  checkStampedFrames,
  checkSupervisedWork,
  checkVouchedRecords,
  checkWholePulls,
];

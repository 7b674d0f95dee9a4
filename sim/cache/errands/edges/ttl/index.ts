import type { EdgeChecks } from "../edge-check.ts";
import { checkCountedLives } from "./counted-lives.ts";
import { checkDriftingEnds } from "./drifting-ends.ts";
import { checkLongLoads, checkPauses, checkWaitingWrites } from "./exact-times.ts";
import { checkFarClocks } from "./far-clocks.ts";
import { checkMixedEnds } from "./mixed-ends.ts";
import { checkSteppedClocks } from "./stepped-clocks.ts";

/** The checks of times to live, and of clocks that go wrong. */
export const TTL_CHECKS = {
  "counted-lives": checkCountedLives,
  "drifting-ends": checkDriftingEnds,
  "far-clocks": checkFarClocks,
  "long-loads": checkLongLoads,
  "mixed-ends": checkMixedEnds,
  pauses: checkPauses,
  "stepped-clocks": checkSteppedClocks,
  "waiting-writes": checkWaitingWrites,
} as const satisfies Partial<EdgeChecks>;

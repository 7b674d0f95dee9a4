import type { Fuzzer } from "../harness/fuzzer.ts";
import { checkCountedTtls } from "./ttl-bounds.ts";
import { checkDriftingEnds } from "./clock-drift.ts";
import { checkLongLoads, checkPauses, checkWaitingWrites } from "./exact-times.ts";
import { checkFarClocks } from "./clock-offsets.ts";
import { checkMixedEnds } from "./mixed-expiries.ts";
import { checkSteppedClocks } from "./stepped-clocks.ts";

/** The fuzzers of TTLs and faulty clocks. */
export const TTL_FUZZERS = {
  "counted-lives": checkCountedTtls,
  "drifting-ends": checkDriftingEnds,
  "far-clocks": checkFarClocks,
  "long-loads": checkLongLoads,
  "mixed-ends": checkMixedEnds,
  pauses: checkPauses,
  "stepped-clocks": checkSteppedClocks,
  "waiting-writes": checkWaitingWrites,
} as const satisfies Record<string, Fuzzer>;

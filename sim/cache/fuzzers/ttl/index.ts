import type { Fuzzer } from "../harness/fuzzer.ts";
import { checkCountedTtls } from "./ttl-bounds.ts";
import { checkExpiryUnderDrift } from "./clock-drift.ts";
import { checkLongLoads, checkLoaderBackoff, checkWaitingWrites } from "./exact-times.ts";
import { checkWrongWallClocks } from "./clock-offsets.ts";
import { checkMixedTtls } from "./mixed-expiries.ts";
import { checkSteppedClocks } from "./stepped-clocks.ts";

export const TTL_FUZZERS = {
  "counted-lives": checkCountedTtls,
  "drifting-ends": checkExpiryUnderDrift,
  "far-clocks": checkWrongWallClocks,
  "long-loads": checkLongLoads,
  "mixed-ends": checkMixedTtls,
  pauses: checkLoaderBackoff,
  "stepped-clocks": checkSteppedClocks,
  "waiting-writes": checkWaitingWrites,
} as const satisfies Record<string, Fuzzer>;

import type { Fuzzer } from "../harness/fuzzer.ts";
import { checkDroppedCopies, checkMissedInvalidation, checkSplitReplicas } from "./backed-copies.ts";
import { checkFollowedOutages } from "./followed-outages.ts";
import { checkFollowedRestart } from "./followed-restarts.ts";
import { checkFollowedRivals } from "./followed-races.ts";
import { checkHeardChanges } from "./change-notifications.ts";
import { checkKeptWatches } from "./watches.ts";
import { checkLeasedCopies } from "./leases.ts";
import { checkRoughCopies } from "./network-faults.ts";
import { checkSilentTellers } from "./silent-publishers.ts";
import { checkSleptCopies } from "./suspend.ts";
import { checkReportedChanges } from "./change-feed.ts";

/** The fuzzers of near copies and the change feed. */
export const NEAR_FUZZERS = {
  "dropped-copies": checkDroppedCopies,
  "followed-outages": checkFollowedOutages,
  "followed-restart": checkFollowedRestart,
  "followed-rivals": checkFollowedRivals,
  "heard-changes": checkHeardChanges,
  "kept-watches": checkKeptWatches,
  "leased-copies": checkLeasedCopies,
  "missed-invalidation": checkMissedInvalidation,
  "rough-copies": checkRoughCopies,
  "silent-tellers": checkSilentTellers,
  "slept-copies": checkSleptCopies,
  "split-owners": checkSplitReplicas,
  "told-changes": checkReportedChanges,
} as const satisfies Record<string, Fuzzer>;

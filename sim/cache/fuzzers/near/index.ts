import type { Fuzzer } from "../harness/fuzzer.ts";
import { checkDroppedCopies, checkMissedInvalidation, checkSplitReplicas } from "./backed-copies.ts";
import { checkChangeFeedOutages } from "./followed-outages.ts";
import { checkChangeFeedRestart } from "./followed-restarts.ts";
import { checkChangeFeedConflicts } from "./followed-races.ts";
import { checkChangeNotifications } from "./change-notifications.ts";
import { checkKeptWatches } from "./watches.ts";
import { checkLeasedCopies } from "./leases.ts";
import { checkNearCopiesUnderFaults } from "./network-faults.ts";
import { checkSilentPublishers } from "./silent-publishers.ts";
import { checkNearCopiesAfterSuspend } from "./suspend.ts";
import { checkReportedChanges } from "./change-feed.ts";

export const NEAR_FUZZERS = {
  "dropped-copies": checkDroppedCopies,
  "followed-outages": checkChangeFeedOutages,
  "followed-restart": checkChangeFeedRestart,
  "followed-rivals": checkChangeFeedConflicts,
  "heard-changes": checkChangeNotifications,
  "kept-watches": checkKeptWatches,
  "leased-copies": checkLeasedCopies,
  "missed-invalidation": checkMissedInvalidation,
  "rough-copies": checkNearCopiesUnderFaults,
  "silent-tellers": checkSilentPublishers,
  "slept-copies": checkNearCopiesAfterSuspend,
  "split-owners": checkSplitReplicas,
  "told-changes": checkReportedChanges,
} as const satisfies Record<string, Fuzzer>;

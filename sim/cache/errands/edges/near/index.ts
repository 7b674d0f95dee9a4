import type { EdgeChecks } from "../edge-check.ts";
import { checkDroppedCopies, checkMissedInvalidation, checkSplitOwners } from "./backed-copies.ts";
import { checkFollowedOutages } from "./followed-outages.ts";
import { checkFollowedRestart } from "./followed-restarts.ts";
import { checkFollowedRivals } from "./followed-rivals.ts";
import { checkHeardChanges } from "./heard-changes.ts";
import { checkKeptWatches } from "./kept-watches.ts";
import { checkLeasedCopies } from "./leased-copies.ts";
import { checkRoughCopies } from "./rough-copies.ts";
import { checkSilentTellers } from "./silent-tellers.ts";
import { checkSleptCopies } from "./slept-copies.ts";
import { checkToldChanges } from "./told-changes.ts";

/** The checks of near copies, and following changes. */
export const NEAR_CHECKS = {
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
  "split-owners": checkSplitOwners,
  "told-changes": checkToldChanges,
} as const satisfies Partial<EdgeChecks>;

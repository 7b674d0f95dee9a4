import type { EdgeCheck } from "../edge-check.ts";
import { checkHeardChanges } from "./heard-changes.ts";
import { checkKeptWatches } from "./kept-watches.ts";
import { checkLeasedCopies } from "./leased-copies.ts";
import { checkRoughCopies } from "./rough-copies.ts";
import { checkSilentTellers } from "./silent-tellers.ts";
import { checkToldChanges } from "./told-changes.ts";

/** The checks of near copies, and following changes. */
export const NEAR_CHECKS: readonly EdgeCheck[] = [
  checkHeardChanges,
  checkKeptWatches,
  checkLeasedCopies,
  checkRoughCopies,
  checkSilentTellers,
  checkToldChanges,
];

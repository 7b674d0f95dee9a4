import type { EdgeCheck } from "../edge-check.ts";
import { checkArrivals } from "./arrivals.ts";
import { checkConductedChanges } from "./conducted-changes.ts";
import { checkHeardLives } from "./heard-lives.ts";
import { checkLifeNumbers } from "./life-numbers.ts";
import { checkMalformedChanges } from "./malformed-changes.ts";
import { checkMemberVotes } from "./member-votes.ts";
import { checkMissedChanges } from "./missed-changes.ts";
import { checkPlacedKeys } from "./placed-keys.ts";
import { checkRollCalls } from "./roll-calls.ts";

/** The checks of changes of members. */
export const MEMBER_CHECKS: readonly EdgeCheck[] = [
  checkArrivals,
  checkConductedChanges,
  checkHeardLives,
  checkLifeNumbers,
  checkMalformedChanges,
  checkMemberVotes,
  checkMissedChanges,
  checkPlacedKeys,
  checkRollCalls,
];

import type { EdgeChecks } from "../edge-check.ts";
import { checkBallotCosts } from "./ballot-costs.ts";
import { checkCrowdedKeys, checkCrowdedMoves } from "./crowded-keys.ts";
import { checkForgottenChange } from "./forgotten-changes.ts";
import { checkFullOwners, checkRefusedVotes } from "./full-owners.ts";
import { checkKeptPromises } from "./kept-promises.ts";
import { checkKeptVotes } from "./kept-votes.ts";
import { checkKnownEnds } from "./known-ends.ts";
import { checkLockSuccessors } from "./lock-successors.ts";
import { checkNamedChanges } from "./named-changes.ts";
import { checkInheritedPromises, checkOutbidRead } from "./outside-proposers.ts";
import { checkOwnerRules } from "./owner-rules.ts";
import { checkSharedTrips, checkTurns } from "./waiting-calls.ts";

/** The checks of the policy `paxos`. */
export const PAXOS_CHECKS = {
  "ballot-costs": checkBallotCosts,
  "crowded-keys": checkCrowdedKeys,
  "crowded-moves": checkCrowdedMoves,
  "forgotten-change": checkForgottenChange,
  "full-owners": checkFullOwners,
  "inherited-promises": checkInheritedPromises,
  "kept-promises": checkKeptPromises,
  "kept-votes": checkKeptVotes,
  "known-ends": checkKnownEnds,
  "lock-successors": checkLockSuccessors,
  "named-changes": checkNamedChanges,
  "outbid-read": checkOutbidRead,
  "owner-rules": checkOwnerRules,
  "refused-votes": checkRefusedVotes,
  "shared-trips": checkSharedTrips,
  turns: checkTurns,
} as const satisfies Partial<EdgeChecks>;

import type { EdgeCheck } from "../edge-check.ts";
import { checkBallotCosts } from "./ballot-costs.ts";
import { checkCrowdedKeys, checkCrowdedMoves } from "./crowded-keys.ts";
import { checkFullOwners, checkRefusedVotes } from "./full-owners.ts";
import { checkNamedChanges } from "./named-changes.ts";
import { checkOwnerRules } from "./owner-rules.ts";
import { checkSharedEnds } from "./shared-ends.ts";

/** The checks of the policy `paxos`. */
export const PAXOS_CHECKS: readonly EdgeCheck[] = [
  checkOwnerRules,
  checkNamedChanges,
  checkSharedEnds,
  checkCrowdedKeys,
  checkCrowdedMoves,
  checkBallotCosts,
  checkFullOwners,
  checkRefusedVotes,
];

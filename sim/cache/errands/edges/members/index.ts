import type { EdgeChecks } from "../edge-check.ts";
import { checkArrivals } from "./arrivals.ts";
import { checkConductedChanges } from "./conducted-changes.ts";
import { checkAwaitedVote, checkRareWrite, checkSilentOfFive } from "./empty-voters.ts";
import { checkForgottenKeys } from "./forgotten-keys.ts";
import { checkHeardLives } from "./heard-lives.ts";
import { checkLateGiver } from "./late-givers.ts";
import { checkLeftReaders } from "./left-readers.ts";
import { checkLifeNumbers } from "./life-numbers.ts";
import { checkLostConductor } from "./lost-conductors.ts";
import { checkMalformedChanges } from "./malformed-changes.ts";
import { checkMemberVotes } from "./member-votes.ts";
import { checkMissedChanges } from "./missed-changes.ts";
import { checkMovingKeys } from "./moving-keys.ts";
import { checkOutvotedChange } from "./outvoted-changes.ts";
import { checkLoneMember, checkOvertakenChange, checkOvertakenRead } from "./overtaken-members.ts";
import { checkPlacedKeys } from "./placed-keys.ts";
import { checkChangedZones, checkPlannedMembers } from "./planned-members.ts";
import { checkReturningOwners } from "./returning-owners.ts";
import { checkRollCalls } from "./roll-calls.ts";
import { checkSilentMembers } from "./silent-members.ts";
import { checkSilentNodes } from "./silent-nodes.ts";
import { checkStoppedChange } from "./stopped-changes.ts";
import { checkUnheardDecision } from "./unheard-decisions.ts";

/** The checks of changes of members, and of nodes that restart empty. */
export const MEMBER_CHECKS = {
  arrivals: checkArrivals,
  "awaited-vote": checkAwaitedVote,
  "changed-zones": checkChangedZones,
  "conducted-changes": checkConductedChanges,
  "forgotten-keys": checkForgottenKeys,
  "heard-lives": checkHeardLives,
  "late-giver": checkLateGiver,
  "left-readers": checkLeftReaders,
  "life-numbers": checkLifeNumbers,
  "lone-member": checkLoneMember,
  "lost-conductor": checkLostConductor,
  "malformed-changes": checkMalformedChanges,
  "member-votes": checkMemberVotes,
  "missed-changes": checkMissedChanges,
  "moving-keys": checkMovingKeys,
  "outvoted-change": checkOutvotedChange,
  "overtaken-change": checkOvertakenChange,
  "overtaken-read": checkOvertakenRead,
  "placed-keys": checkPlacedKeys,
  "planned-members": checkPlannedMembers,
  "rare-write": checkRareWrite,
  "returning-owners": checkReturningOwners,
  "roll-calls": checkRollCalls,
  "silent-members": checkSilentMembers,
  "silent-nodes": checkSilentNodes,
  "silent-of-five": checkSilentOfFive,
  "stopped-change": checkStoppedChange,
  "unheard-decision": checkUnheardDecision,
} as const satisfies Partial<EdgeChecks>;

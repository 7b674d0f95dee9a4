import type { Fuzzer } from "../harness/fuzzer.ts";
import { checkEmptyStarts } from "./empty-starts.ts";
import { checkCoordinatedChanges } from "./reconfiguration.ts";
import { checkAwaitedVote, checkBareMajorityWrite, checkFiveNodeRestarts } from "./empty-voters.ts";
import { checkForgottenKeys } from "./forgotten-keys.ts";
import { checkPeerIncarnations } from "./incarnations.ts";
import { checkLateCatchUpSource } from "./mutual-catch-up.ts";
import { checkRemovedReadQuorum } from "./removed-readers.ts";
import { checkIncarnationNumbers } from "./incarnation-numbers.ts";
import { checkCoordinatorFailure } from "./coordinator-failure.ts";
import { checkMalformedChanges } from "./malformed-changes.ts";
import { checkMemberVotes } from "./member-votes.ts";
import { checkMissedChanges } from "./missed-changes.ts";
import { checkMovingKeys } from "./moving-keys.ts";
import { checkOutvotedChange } from "./outvoted-changes.ts";
import { checkLoneMember, checkOvertakenChange, checkOvertakenRead } from "./overtaken-members.ts";
import { checkPlacedKeys } from "./placement.ts";
import { checkChangedZones, checkPlannedMembers } from "./change-planning.ts";
import { checkReturningReplicas } from "./returning-replicas.ts";
import { checkRollCalls } from "./roll-calls.ts";
import { checkSilentMembers } from "./silent-members.ts";
import { checkSilentNodes } from "./silent-nodes.ts";
import { checkStoppedChange } from "./stopped-changes.ts";
import { checkMissedDecision } from "./unheard-decisions.ts";

export const MEMBERSHIP_FUZZERS = {
  arrivals: checkEmptyStarts,
  "awaited-vote": checkAwaitedVote,
  "changed-zones": checkChangedZones,
  "conducted-changes": checkCoordinatedChanges,
  "forgotten-keys": checkForgottenKeys,
  "heard-lives": checkPeerIncarnations,
  "late-giver": checkLateCatchUpSource,
  "left-readers": checkRemovedReadQuorum,
  "life-numbers": checkIncarnationNumbers,
  "lone-member": checkLoneMember,
  "lost-conductor": checkCoordinatorFailure,
  "malformed-changes": checkMalformedChanges,
  "member-votes": checkMemberVotes,
  "missed-changes": checkMissedChanges,
  "moving-keys": checkMovingKeys,
  "outvoted-change": checkOutvotedChange,
  "overtaken-change": checkOvertakenChange,
  "overtaken-read": checkOvertakenRead,
  "placed-keys": checkPlacedKeys,
  "planned-members": checkPlannedMembers,
  "rare-write": checkBareMajorityWrite,
  "returning-owners": checkReturningReplicas,
  "roll-calls": checkRollCalls,
  "silent-members": checkSilentMembers,
  "silent-nodes": checkSilentNodes,
  "silent-of-five": checkFiveNodeRestarts,
  "stopped-change": checkStoppedChange,
  "unheard-decision": checkMissedDecision,
} as const satisfies Record<string, Fuzzer>;

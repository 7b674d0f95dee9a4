import type { Fuzzer } from "../harness/fuzzer.ts";
import { checkBallotCosts } from "./ballot-costs.ts";
import { checkCrowdedKeys, checkCrowdedMoves } from "./contention.ts";
import { checkForgottenChange } from "./forgotten-changes.ts";
import { checkFullReplicas, checkRefusedVotes } from "./full-acceptors.ts";
import { checkKeptPromises } from "./durable-promises.ts";
import { checkKeptVotes } from "./durable-votes.ts";
import { checkKnownEnds } from "./relative-ttl.ts";
import { checkLockSuccessors } from "./lock-successors.ts";
import { checkNamedChanges } from "./exactly-once.ts";
import { checkInheritedPromises, checkOutbidRead } from "./outside-proposers.ts";
import { checkReplicaRules } from "./acceptor.ts";
import { checkSharedTrips, checkTurns } from "./waiting-calls.ts";

/** The fuzzers of the `paxos` policy. */
export const PAXOS_FUZZERS = {
  "ballot-costs": checkBallotCosts,
  "crowded-keys": checkCrowdedKeys,
  "crowded-moves": checkCrowdedMoves,
  "forgotten-change": checkForgottenChange,
  "full-owners": checkFullReplicas,
  "inherited-promises": checkInheritedPromises,
  "kept-promises": checkKeptPromises,
  "kept-votes": checkKeptVotes,
  "known-ends": checkKnownEnds,
  "lock-successors": checkLockSuccessors,
  "named-changes": checkNamedChanges,
  "outbid-read": checkOutbidRead,
  "owner-rules": checkReplicaRules,
  "refused-votes": checkRefusedVotes,
  "shared-trips": checkSharedTrips,
  turns: checkTurns,
} as const satisfies Record<string, Fuzzer>;

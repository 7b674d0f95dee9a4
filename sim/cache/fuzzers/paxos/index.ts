import type { Fuzzer } from "../harness/fuzzer.ts";
import { checkBallotCosts } from "./ballot-costs.ts";
import { checkContendedKeys, checkContendedHandover } from "./contention.ts";
import { checkForgottenChange } from "./forgotten-changes.ts";
import { checkFullReplicas, checkRefusedVotes } from "./full-acceptors.ts";
import { checkKeptPromises } from "./durable-promises.ts";
import { checkKeptVotes } from "./durable-votes.ts";
import { checkKnownExpiry } from "./relative-ttl.ts";
import { checkLockSuccessors } from "./lock-successors.ts";
import { checkChangeLineage } from "./exactly-once.ts";
import { checkInheritedPromises, checkOutbidRead } from "./outside-proposers.ts";
import { checkReplicaRules } from "./acceptor.ts";
import { checkCoalescedCalls, checkQueuedCalls } from "./waiting-calls.ts";

export const PAXOS_FUZZERS = {
  "ballot-costs": checkBallotCosts,
  "crowded-keys": checkContendedKeys,
  "crowded-moves": checkContendedHandover,
  "forgotten-change": checkForgottenChange,
  "full-owners": checkFullReplicas,
  "inherited-promises": checkInheritedPromises,
  "kept-promises": checkKeptPromises,
  "kept-votes": checkKeptVotes,
  "known-ends": checkKnownExpiry,
  "lock-successors": checkLockSuccessors,
  "named-changes": checkChangeLineage,
  "outbid-read": checkOutbidRead,
  "owner-rules": checkReplicaRules,
  "refused-votes": checkRefusedVotes,
  "shared-trips": checkCoalescedCalls,
  turns: checkQueuedCalls,
} as const satisfies Record<string, Fuzzer>;

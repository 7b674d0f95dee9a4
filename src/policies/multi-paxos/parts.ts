/**
 * The classes that hold the safety rules. The bug bank replaces one at a time with a subclass that breaks a
 * rule.
 */
import { Leader } from "./leader.ts";
import { Log } from "./log.ts";
import { Replica, type ReplicaParts } from "./replica.ts";
import { Sessions } from "./sessions.ts";

export interface MultiPaxosParts extends ReplicaParts {
  readonly Replica: typeof Replica;
  readonly Sessions: typeof Sessions;
}

export const MULTI_PAXOS_PARTS: MultiPaxosParts = { Replica, Leader, Log, Sessions };

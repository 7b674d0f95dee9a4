/** The usual repairs of a race, in the terms of the store that it has damaged. */
import { CLIENTS } from "../../../engine/contract/program-steps.ts";
import type { RuleName } from "./rules.ts";
import type { Suspect } from "./verdict.ts";

/** How a store does each of these. */
interface Means {
  readonly lock: string;
  readonly condition: string;
  readonly inPlace: string;
  readonly unique: string;
  readonly counter: string;
  readonly parent: string;
  readonly together: string;
  readonly caveat?: string;
}

const SQL: Means = {
  lock: "a lock that is taken before the read (SELECT … FOR UPDATE)",
  condition: "a conditional update (UPDATE … WHERE with the check in it, then look at the row count)",
  inPlace:
    "one statement that changes only what it must (SET n = n + 1), a version column that the update checks",
  unique: "a unique index",
  counter: "a sequence",
  parent: "a foreign key, or a lock on the parent in both requests",
  together: "one transaction",
  caveat: "A transaction alone is not enough below SERIALIZABLE",
};

const BY_PROTOCOL: Readonly<Record<string, Means>> = {
  postgres: SQL,
  mysql: SQL,
  mongodb: {
    lock: "a transaction that also writes the document that it has read (withTransaction)",
    condition:
      "a conditional update (findOneAndUpdate with the check in its filter, then look at the result)",
    inPlace: "an update operator that changes only what it must ($inc, $push), a version field in the filter",
    unique: "a unique index",
    counter: "a counter that findOneAndUpdate raises with $inc",
    parent: "a transaction in both requests that writes the parent",
    together: "one transaction",
  },
  redis: {
    lock: "WATCH before the read, with MULTI and a retry",
    condition: "one command or script that checks and changes (GETDEL, EVAL)",
    inPlace: "one command that changes only what it must (INCR, HSET, RPUSH), a script",
    unique: "a key that is set with NX",
    counter: "INCR",
    parent: "a script that checks the parent and writes",
    together: "one MULTI or script",
  },
};

/** For files, memory and SQLite, whose calls have no protocol. */
const LOCAL: Means = {
  lock: "a lock that is held from the read until the write has ended",
  condition: "a check and a change without an await between them",
  inPlace: "a read and a write without an await between them",
  unique: "a store that refuses a second entry",
  counter: "a counter that is raised before the first await",
  parent: "a lock on the parent in both requests",
  together: "one atomic step",
};

function repairsWith({
  lock,
  condition,
  inPlace,
  unique,
  counter,
  parent,
  together,
  caveat,
}: Means): Record<RuleName, string> {
  const shared =
    "keep what belongs to a request in its own object or in AsyncLocalStorage, never in a module or a singleton";
  const cached = "a version in the key of the cached value, a lease for each refill, or a short TTL";
  return {
    crash: "catch the error of the call that failed, also in work that nobody awaits",
    hang: "use the transaction's own connection for every query in it, take locks in one order, and give each wait a timeout",
    deadlock: "take locks in one order, such as by id, or retry the transaction",
    leak: shared,
    "type-error": `expect that a row is gone by the next call; and ${shared}`,
    "both-accepted": `${unique}, ${condition}, or ${lock}${caveat === undefined ? "" : `. ${caveat}`}`,
    "double-grant": `use it up first, and answer only if that has changed something: ${condition}`,
    "duplicate-value": `${lock}; or, for a value that must be unique, ${counter} or ${unique} with a retry`,
    "stale-read": cached,
    "wrong-read": `delete a cached value instead of changing it, ${cached}`,
    "write-after-revocation": `check the right in the write itself: ${condition}`,
    "lost-update": `${inPlace}, or ${lock}`,
    "repeated-effect": `${unique}${caveat === undefined ? "" : " with an upsert"}, an idempotency key that is stored before the work, or ${lock}`,
    orphan: parent,
    "other-state": caveat === undefined ? lock : `${together} with ${lock}`,
    "server-error": "answer a conflict with 409, or retry it",
    "partial-effect": `${together} for all writes of the request`,
  };
}

export function repairsOf({ verdict, race: { observation } }: Suspect): string {
  if (observation.order.kind === "delay")
    return "hand work over only after the commit, or store it in the same transaction (an outbox)";
  const table = "difference" in verdict ? verdict.difference.table : undefined;
  const damaged = observation.effects.filter((effect) => effect.table === table);
  const calls = observation.calls.filter(
    ({ from, request }) => from !== CLIENTS && request.protocol in BY_PROTOCOL,
  );
  // What is damaged at a provider is repaired in the service's own store.
  const call = [damaged, observation.effects]
    .flat()
    .flatMap(
      ({ machine }) => calls.find(({ to }) => to === machine || to.replace(/-\d+$/, "") === machine) ?? [],
    )
    .at(0);
  return repairsWith(BY_PROTOCOL[call?.request.protocol ?? ""] ?? LOCAL)[verdict.kind];
}

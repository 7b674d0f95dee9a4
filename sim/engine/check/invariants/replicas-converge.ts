import { countOperations, decisiveReads } from "../decisive-reads.ts";
import type { Operation } from "../../contract/history.ts";
import type { Evidence, IsWaived, MachineEnd, ReplicaEntry, RunRecord } from "../../contract/invariant.ts";
import { byKey } from "../by-key.ts";
import { inTimeOrder } from "../certificate.ts";
import { effectEndUs, expiresFromUs, expiryAllowanceUs } from "../operation-times.ts";
import { listed, placed, quoted } from "../wording.ts";
import { defineInvariant, type Counterexample } from "../counterexample.ts";
import { groupBy } from "../../kernel/collections.ts";
import { survivingWrites } from "./replication-factor.ts";

/**
 * When the run ends, the machines that are up agree on every key.
 *
 * If the policy says which machines own a key, then all its replicas that are up hold equal records; a replica
 * without a record differs from one with a record, be it a tombstone. If no machine owns a key (`owners` gives
 * null), then all machines that hold a record of it hold equal ones. Equal means equal fingerprints.
 *
 * A value that may have expired when the run ended, by any machine's clock, counts as no record: each machine
 * clears away what has expired at a moment of its own. Example: n1 still holds a value that expired, n2 has cleared it: they agree. But if n2
 * holds an older value that lives on, they do not. The same holds for a tombstone at the end of its grace.
 *
 * A machine that has no room for a new key may lack one.
 *
 * A key that was still written to after all had to be settled is not judged: what came last may be under way.
 *
 * Reads may bring the machines to an agreement that they had not reached by themselves. So the same must hold when the
 * settle phase ends, for keys that were not written to during it.
 *
 * One violation a key, in the order of the keys. The certificate is the sets of the values that differ.
 */
export const replicasConverge = defineInvariant({
  name: "replicas-converge",
  evidence: countComparedKeys,
  isAtRest: true,
  looksInside: true,
  dependsOnClocks: true,
  dependsOnDelivery: true,
  summary: "Once all faults are over, the replicas of each key converge.",
  check(run) {
    const { healMs, settleMs } = run.plan.phases;
    const atEnd = run.machines.filter(({ isUp }) => isUp);
    const differing = differencesIn(run, {
      holders: atEnd,
      atUs: run.endUs,
      when: "when the run ends",
      writtenUntilMs: settleMs,
    });
    const settled = (run.settled ?? []).flatMap(({ machine, replicas, isFull }) =>
      replicas === null ? [] : [{ machine, replicas, isFull }],
    );
    const known = new Set(differing.map(({ key }) => key));
    const before = differencesIn(run, {
      holders: settled,
      atUs: Math.round(settleMs * 1000),
      when: "when all must have settled",
      writtenUntilMs: healMs,
    });
    return [...differing, ...before.filter(({ key }) => !known.has(key))];
  },
});

const HIDDEN_DATA =
  "reads return values, but no node shows a copy of their keys. A policy that keeps its data outside kit.store needs copyOf(key)";

/** Counts the written keys. Machines that show no data agree trivially, which is no evidence. */
function countComparedKeys(run: RunRecord, isWaived: IsWaived): Evidence {
  const isCompared = ({ key }: Operation): boolean => run.owners(key)?.length !== 0;
  if (run.machines.some(({ replicas }) => replicas.length > 0)) {
    const lastWrites = [...byKey(run.history).values()].flatMap(
      (operations) => operations.findLast(({ kind, result }) => kind !== "get" && result !== "fail") ?? [],
    );
    return countOperations(lastWrites, isWaived);
  }
  const served = new Set(decisiveReads(run).finalAfterWrite.map(({ value }) => value));
  const hidden = survivingWrites(run).filter((write) => served.has(write.value) && isCompared(write));
  return { checked: 0, waived: hidden.length, ...(!hidden.every(isWaived) && { blindSpot: HIDDEN_DATA }) };
}

interface Moment {
  /** The machines that were up. */
  readonly holders: readonly Holder[];
  readonly atUs: number;
  readonly when: string;
  /** A key that was written to later may not have reached all of its replicas. */
  readonly writtenUntilMs: number;
}

type Holder = Pick<MachineEnd, "machine" | "replicas" | "isFull">;

function differencesIn(
  run: RunRecord,
  { holders, atUs, when, writtenUntilMs }: Moment,
): readonly Counterexample[] {
  const held = new Map<string, Map<string, ReplicaEntry>>();
  for (const { machine, replicas } of holders) {
    for (const entry of replicas) {
      const copies = held.get(entry.key) ?? new Map<string, ReplicaEntry>();
      held.set(entry.key, copies.set(machine, entry));
    }
  }
  const allowanceUs = expiryAllowanceUs(run);
  const writtenUntilUs = Math.round(writtenUntilMs * 1000);
  const violations: Counterexample[] = [];
  let history: ReadonlyMap<string, readonly Operation[]> | null = null;
  for (const key of [...held.keys()].sort()) {
    const copies = held.get(key) as ReadonlyMap<string, ReplicaEntry>;
    const replicas = run.owners(key);
    if (agree(statesOf(copies, holders, replicas))) continue;
    history ??= byKey(run.history);
    const operations = history.get(key) ?? [];
    // A key that no operation names may have been written by any call.
    const writers = operations.length > 0 ? operations : run.history.filter(({ kind }) => kind === "call");
    if (writers.some((operation) => mayWriteAfter(writtenUntilUs, operation))) continue;
    const sets = operations.filter(({ kind }) => kind === "set");
    const states = statesOf(withoutExpired(copies, operations, atUs, allowanceUs), holders, replicas);
    if (!agree(states)) violations.push(describe(key, states, sets, when));
  }
  return violations;
}

function mayWriteAfter(us: number, { kind, callUs, returnUs }: Operation): boolean {
  return kind !== "get" && (callUs > us || (Number.isFinite(returnUs) && returnUs > us));
}

function mayBeLast(write: Operation, operations: readonly Operation[]): boolean {
  const endUs = effectEndUs(write);
  return !operations.some(({ kind, result, callUs }) => kind !== "get" && result === "ok" && callUs > endUs);
}

interface State {
  readonly machine: string;
  /** Undefined where the machine holds nothing. */
  readonly entry: ReplicaEntry | undefined;
}

/** What each of the machines that count holds of a key. */
function statesOf(
  copies: ReadonlyMap<string, ReplicaEntry>,
  up: readonly Holder[],
  replicas: readonly string[] | null,
): State[] {
  const counts = replicas === null ? copies : new Set(replicas);
  return up
    .filter(({ machine, isFull }) => counts.has(machine) && (isFull !== true || copies.has(machine)))
    .map(({ machine }) => ({ machine, entry: copies.get(machine) }));
}

function agree(states: readonly State[]): boolean {
  return new Set(states.map(({ entry }) => entry?.fingerprint)).size <= 1;
}

/**
 * The copies of a key, except those that may have come to their end by then. If what was written last may have expired, a
 * tombstone may be what is left of it: a machine that missed the value stores no more when it hears of its end.
 */
function withoutExpired(
  copies: ReadonlyMap<string, ReplicaEntry>,
  operations: readonly Operation[],
  atUs: number,
  allowanceUs: number,
): ReadonlyMap<string, ReplicaEntry> {
  const expired = new Set<string | null>();
  for (const write of operations) {
    if (write.kind !== "set" || expiresFromUs(write, 0) > atUs + allowanceUs) continue;
    expired.add(write.value);
    if (mayBeLast(write, operations)) expired.add(null);
  }
  const livesOn = ({ value, isOpaque, isEnding, remainingMs = Infinity }: ReplicaEntry): boolean =>
    isEnding !== true && remainingMs * 1000 > allowanceUs && !expired.has(isOpaque ? null : value);
  return new Map([...copies].filter(([, entry]) => livesOn(entry)));
}

function describe(
  key: string,
  states: readonly State[],
  sets: readonly Operation[],
  when: string,
): Counterexample {
  const groups = [...groupBy(states, ({ entry }) => entry?.fingerprint).values()].map((same) => ({
    machines: same.map(({ machine }) => machine),
    entry: same[0].entry,
  }));
  const parts = groups.map(
    ({ machines, entry }) =>
      `${listed(machines)} ${machines.length === 1 ? "holds" : "hold"} ${content(entry)}`,
  );
  const values = new Set(groups.map(({ entry }) => entry?.value));
  const writes = sets.filter(({ value }) => value !== null && values.has(value));
  return {
    key,
    summary: `The copies of ${quoted(key)} differ ${when}: ${parts.join("; ")}`,
    operations: inTimeOrder(writes),
    notes: notesOn(writes, groups),
  };
}

function content(entry: ReplicaEntry | undefined): string {
  if (entry === undefined) return "nothing";
  return entry.value === null ? "a tombstone" : quoted(entry.value);
}

function notesOn(
  writes: readonly Operation[],
  groups: readonly { readonly machines: readonly string[]; readonly entry: ReplicaEntry | undefined }[],
): string[] {
  return [
    ...groups.map(({ machines, entry }) => {
      const record =
        entry === undefined
          ? "no record, or one that may have expired"
          : `the record ${quoted(entry.fingerprint)}`;
      return `${listed(machines)}: ${record}.`;
    }),
    ...writes.map(
      (write) => `${quoted(write.value ?? "")} was written by ${placed(write)}: ${write.result}.`,
    ),
  ];
}

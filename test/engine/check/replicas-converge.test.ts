import { expect, test } from "vitest";
import { replicasConverge } from "../../../sim/engine/check/invariants/replicas-converge.ts";
import type { MachineEnd, ReplicaEntry } from "../../../sim/engine/contract/invariant.ts";
import { history, record } from "./history-builder.ts";

/** `k=a` is value a under key k, `k=` a tombstone; the fingerprint is the value. */
function machine(name: string, ...entries: readonly string[]): MachineEnd {
  const replicas = entries.map((entry): ReplicaEntry => {
    const [key, value] = entry.split("=") as [string, string];
    return { key, fingerprint: `version of ${value}`, value: value === "" ? null : value };
  });
  return { machine: name, incarnation: 1, isUp: true, bootedAtUs: 0, replicas };
}

function down(end: MachineEnd): MachineEnd {
  return { ...end, isUp: false };
}

function check(owners: readonly string[] | null, ...machines: readonly MachineEnd[]) {
  const writes = ["c1 set a 0..1", "c2 set b 2..3?", "c3 set c 4..5", "c1 set old 6..7 ttl=100"];
  const operations = history(...writes, "c1 delete 8..9");
  return replicasConverge.check(record(operations, { machines, owners: () => owners }));
}

const OWNERS = ["n1", "n2", "n3"];

test("accepts replicas with equal records", () => {
  expect(check(OWNERS, machine("n1", "k=a"), machine("n2", "k=a"), machine("n3", "k=a"))).toEqual([]);
  expect(check(OWNERS, machine("n1"), machine("n2"), machine("n3"))).toEqual([]);
});

test("reports replicas with different values, and the writes of those values", () => {
  const [violation, ...others] = check(
    OWNERS,
    machine("n1", "k=a"),
    machine("n2", "k=b"),
    machine("n3", "k=a"),
  );
  expect(others).toEqual([]);
  expect(violation).toMatchObject({
    invariant: "replicas-converge",
    key: "k",
    summary: 'The copies of "k" differ when the run ends: n1 and n3 hold "a"; n2 holds "b"',
  });
  expect(violation?.operations.map(({ id }) => id)).toEqual(["c1#1", "c2#1"]);
  expect(violation?.notes).toContain('"b" was written by set c2#1 on n1 (2.000 to 3.000 ms): indeterminate.');
});

test("reports replicas that agree only after the final reads have repaired them", () => {
  const agreed = [machine("n1", "k=a"), machine("n2", "k=a"), machine("n3", "k=a")];
  const summaryOf = (written: string, ...settled: readonly MachineEnd[]) => {
    const operations = history(`c1 set a 0..1 key=${written}`, "c2 get a 11..12");
    const run = record(operations, { machines: agreed, owners: () => OWNERS });
    const phases = { healMs: 5, settleMs: 10, endMs: 20 };
    return replicasConverge.check({ ...run, settled, plan: { ...run.plan, phases } })[0]?.summary;
  };
  const differing = [machine("n1", "k=a"), machine("n2"), machine("n3", "k=a")];
  expect(summaryOf("k", ...differing)).toBe(
    'The copies of "k" differ when all must have settled: n1 and n3 hold "a"; n2 holds nothing',
  );
  expect(summaryOf("k", ...agreed)).toBeUndefined();
  // Who was down then had nothing to agree on.
  const isDown = { machine: "n2", replicas: null };
  expect(summaryOf("k", machine("n1", "k=a"), isDown as never, machine("n3", "k=a"))).toBeUndefined();
});

test("allows replicas to differ on a key whose last write ended too late for them to converge", () => {
  const differ = [machine("n1", "k=a"), machine("n2", "k=b"), machine("n3", "k=a")];
  const outcomeOf = (...lines: readonly string[]) => {
    const run = record(history(...lines), { machines: differ, owners: () => OWNERS });
    const phases = { ...run.plan.phases, settleMs: 10 };
    return replicasConverge.check({ ...run, plan: { ...run.plan, phases } });
  };
  expect(outcomeOf("c1 set a 0..1", "c2 set b 8..10")).toHaveLength(1);
  expect(outcomeOf("c1 set a 0..1", "c2 set b 8..11")).toEqual([]);
  expect(outcomeOf("c1 set a 0..1", "c2 delete 11..12")).toEqual([]);
  // A read leaves the key as it is.
  expect(outcomeOf("c1 set a 0..1", "c2 set b 8..9", "c3 get a 11..12")).toHaveLength(1);
});

test("reports a replica without a record while others hold a value or a tombstone", () => {
  expect(check(OWNERS, machine("n1", "k=a"), machine("n2"), machine("n3", "k=a"))[0]?.summary).toBe(
    'The copies of "k" differ when the run ends: n1 and n3 hold "a"; n2 holds nothing',
  );
  expect(check(OWNERS, machine("n1", "k="), machine("n2", "k="), machine("n3"))[0]?.summary).toBe(
    'The copies of "k" differ when the run ends: n1 and n2 hold a tombstone; n3 holds nothing',
  );
});

test("ignores machines that are down or are not replicas of the key", () => {
  expect(check(OWNERS, machine("n1", "k=a"), down(machine("n2", "k=b")), machine("n3", "k=a"))).toEqual([]);
  expect(check(["n1", "n3"], machine("n1", "k=a"), machine("n2", "k=b"), machine("n3", "k=a"))).toEqual([]);
});

test("the convergence check treats a possibly expired value as absent", () => {
  expect(check(OWNERS, machine("n1", "k=old"), machine("n2"), machine("n3", "k=old"))).toEqual([]);
  expect(check(null, machine("n1", "k=old"), machine("n2", "k=a"))).toEqual([]);
  expect(check(OWNERS, machine("n1", "k=old"), machine("n2", "k=a"), machine("n3"))[0]?.summary).toBe(
    'The copies of "k" differ when the run ends: n1 and n3 hold nothing; n2 holds "a"',
  );
});

test("compares only the machines that hold a copy if the policy has no fixed replicas", () => {
  expect(check(null, machine("n1", "k=a"), machine("n2"), machine("n3", "k=a"))).toEqual([]);
  expect(check(null, machine("n1", "k=a"), machine("n2"), machine("n3", "k=b"))).toHaveLength(1);
});

test("reports one violation per key, sorted by key", () => {
  const violations = check(
    OWNERS,
    machine("n1", "z=a", "b=a", "m=c"),
    machine("n2", "m=c"),
    machine("n3", "m=c"),
  );
  expect(violations.map(({ key }) => key)).toEqual(["b", "z"]);
});

test("allows a tombstone at the end of its grace period to be missing elsewhere", () => {
  const holding = machine("n1", "k=");
  const isEnding = true as const;
  const ending = { ...holding, replicas: holding.replicas.map((entry) => ({ ...entry, isEnding })) };
  expect(check(OWNERS, ending, machine("n2"), machine("n3"))).toEqual([]);
  expect(check(OWNERS, holding, machine("n2"), machine("n3"))).toHaveLength(1);
});

test("lets other replicas lack a value that one still holds only if it is about to expire", () => {
  const holding = machine("n1", "k=a");
  const violationsWith = (remainingMs: number) => {
    const ending = { ...holding, replicas: holding.replicas.map((entry) => ({ ...entry, remainingMs })) };
    const run = record(history(), { machines: [ending, machine("n2"), machine("n3")], owners: () => OWNERS });
    return replicasConverge.check({ ...run, expiryAllowanceUs: 2000 });
  };
  expect(violationsWith(2)).toEqual([]);
  expect(violationsWith(2.001)).toHaveLength(1);
});

test("allows one replica to keep a tombstone for an expired value, but not for a deleted one", () => {
  const stub = [machine("n1"), machine("n2"), machine("n3", "k=")];
  const outcomeOf = (...lines: readonly string[]) =>
    replicasConverge.check(record(history(...lines), { machines: stub, owners: () => OWNERS }));
  expect(outcomeOf("c1 set a 0..1 ttl=100")).toEqual([]);
  expect(outcomeOf("c1 set a 0..1")).toHaveLength(1);
  expect(outcomeOf("c1 set a 0..1 ttl=100", "c2 delete 2..3")).toHaveLength(1);
});

test("the convergence check accepts a missing key on a full machine, but reports a different value", () => {
  const others = [machine("n1", "k=a"), machine("n2", "k=a")];
  expect(check(OWNERS, ...others, { ...machine("n3"), isFull: true })).toEqual([]);
  expect(check(OWNERS, ...others, { ...machine("n3", "k=b"), isFull: true })).toHaveLength(1);
});

import { lostWrites } from "../../engine/check/measures/losses.ts";
import type { Plan, PlanOperation } from "../../engine/contract/plan.ts";
import { run } from "../../engine/run/run.ts";
import type { System } from "../../engine/contract/system.ts";
import type { History, Operation } from "../../engine/contract/history.ts";
import { namesFrom } from "../../engine/plan/scenario/scenario-names.ts";
import { type Comparison, shareInterval } from "./comparison.ts";

/**
 * Reproduces the losses of acknowledged writes that Jepsen's analyses found. Clients add elements to a set
 * one after the other, and the set is read at the end. Only the mechanisms and their ranking must agree, not
 * the exact figures.
 *
 * For two thirds of the time, a partition separates the first replica of the set's key and one other machine
 * from the other three. Each machine has a client. If the set is stored in one key, a client replaces the
 * value that it has read. It uses either compareAndSet, which an asynchronous primary decides alone even
 * after another has taken over, or a get and a set, so that the last write wins.
 */
interface Mechanism {
  readonly what: string;
  readonly policy: string;
  readonly published: number;
  readonly adding: "apart" | "swap" | "overwrite";
  readonly isPartitioned: boolean;
}

/** The mechanisms, ordered from fewest to most lost writes. */
const MECHANISMS: readonly Mechanism[] = [
  {
    what: "a majority acknowledges (abd), each element apart",
    policy: "abd",
    published: 0,
    adding: "apart",
    isPartitioned: true,
  },
  {
    what: "a majority acknowledges (quorum), each element apart",
    policy: "quorum",
    published: 0,
    adding: "apart",
    isPartitioned: true,
  },
  {
    what: "a primary acknowledges alone (async-primary), compare-and-set",
    policy: "async-primary",
    published: 0.564,
    adding: "swap",
    isPartitioned: true,
  },
  {
    what: "the last write wins (quorum), get and set, nothing fails",
    policy: "quorum",
    published: 0.717,
    adding: "overwrite",
    isPartitioned: false,
  },
];
const SEEDS = 10;
const ROUNDS = 60;
const ROUND_MS = 150;
const MACHINES = namesFrom(5, "n");
const SETTLE_MS = 20_000;
const KEY = "set";

export async function validateLostWrites(system: System): Promise<Comparison[]> {
  const findings: Comparison[] = [];
  for (const mechanism of MECHANISMS) {
    const { acknowledged, lost } = await lossesOf(system, mechanism);
    if (acknowledged === 0) throw new Error(`validation: nothing was written: ${mechanism.what}`);
    const interval = shareInterval(lost, acknowledged);
    const before = findings.at(-1)?.interval.high ?? 0;
    const isAsPublished = mechanism.published === 0 ? lost === 0 : interval.low > before;
    findings.push({
      table: "lost writes",
      what: mechanism.what,
      published: mechanism.published,
      ours: lost / acknowledged,
      interval,
      by: "cache",
      verdict: isAsPublished ? "agrees" : "differs",
      ...(mechanism.published > 0 && {
        remark:
          "agrees if this row loses more than the previous row and their intervals do not overlap: only the ranking is compared",
      }),
    });
  }
  return findings;
}

async function lossesOf(system: System, mechanism: Mechanism): Promise<AddedElements> {
  let acknowledged = 0;
  let lost = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const outcome = await run(planOf(system, mechanism, seed), { system, invariants: [] });
    if (mechanism.adding === "apart") {
      const figure = lostWrites(outcome);
      if (figure.kind !== "ratio") throw new Error(`validation: no key was read at the end, seed ${seed}`);
      acknowledged += figure.whole;
      lost += figure.part;
    } else {
      const added = addedToOneKey(outcome.record.history, SETTLE_MS * 1000);
      acknowledged += added.acknowledged;
      lost += added.lost;
    }
  }
  return { acknowledged, lost };
}

function planOf(system: System, { policy, adding, isPartitioned }: Mechanism, seed: number): Plan {
  const plan: Plan = {
    format: "cache-sim/plan",
    version: 2,
    scenario: "lost-writes",
    seed,
    system: system.name,
    policy,
    cluster: { machines: [...MACHINES], replication: 3 },
    network: { latency: { kind: "lognormal", medianMs: 2, p99Ms: 20 }, loss: 0, duplicate: 0, reorder: 0 },
    clients: [
      ...MACHINES.map((machine) => ({ id: `c-${machine}`, machine })),
      { id: "audit", machine: "n1" },
    ],
    deadlineMs: 1000,
    operations: operationsOf(adding),
    faults: [],
    phases: { healMs: 10_000, settleMs: SETTLE_MS, endMs: 40_000 },
    invariants: [],
  };
  if (!isPartitioned) return plan;
  const replicas = system.owners(KEY, plan) ?? [];
  const others = MACHINES.filter((machine) => !replicas.includes(machine));
  const left = [replicas[0], others[seed % others.length]].filter((machine) => machine !== undefined);
  const right = MACHINES.filter((machine) => !left.includes(machine));
  return {
    ...plan,
    faults: [{ kind: "partition", startMs: 1500, endMs: 7500, shape: "halves", left, right }],
  };
}

function operationsOf(adding: Mechanism["adding"]): PlanOperation[] {
  const operations: PlanOperation[] = [];
  if (adding !== "apart") {
    operations.push({ id: "empty", client: "audit", atMs: 0, f: "set", key: KEY, input: { value: "empty" } });
  }
  for (let round = 1; round <= ROUNDS; round++) {
    for (const machine of MACHINES) {
      const id = `${machine}-${round}`;
      const each = { client: `c-${machine}`, atMs: round * ROUND_MS };
      if (adding === "apart") {
        operations.push({ ...each, id, f: "set", key: id, input: { value: id } });
        operations.push({ id: `audit-${id}`, client: "audit", atMs: SETTLE_MS, f: "get", key: id });
      } else if (adding === "swap") {
        operations.push({ ...each, id, f: "compareAndSet", key: KEY, input: { value: id } });
      } else {
        operations.push({ ...each, id: `read-${id}`, f: "get", key: KEY });
        operations.push({ ...each, id, f: "set", key: KEY, input: { value: id } });
      }
    }
  }
  if (adding !== "apart") {
    operations.push({ id: "audit", client: "audit", atMs: SETTLE_MS, f: "get", key: KEY });
  }
  return operations;
}

/** The number of acknowledged additions to a set, and how many of those elements are missing at the end. */
export interface AddedElements {
  readonly acknowledged: number;
  readonly lost: number;
}

/**
 * Evaluates a set that clients keep in one key. To add an element, a client reads the set and writes it back
 * with the new element, using a get and a set or compareAndSet. A written value therefore represents its own
 * element plus everything that its client had read. The final elements are found by following these reads
 * backwards from the last value. A client whose read fails continues with the last value that it knows.
 *
 * @param settleUs reads from this time on show the final value; the last one that found a value counts
 */
export function addedToOneKey(history: History, settleUs: number): AddedElements {
  const ordered = history.toSorted((a, b) => a.returnUs - b.returnUs);
  /** Maps each written value to the value that its writer had read. */
  const bases = new Map<string, string | null>();
  const known = new Map<string, string>();
  const acknowledged: string[] = [];
  let last: string | null = null;
  for (const operation of ordered) {
    const { client, kind, value, result } = operation;
    if (kind === "get" && result === "ok" && value !== null) {
      if (operation.callUs >= settleUs) last = value;
      else known.set(client, value);
    }
    if (!mayWrite(operation) || value === null) continue;
    bases.set(value, kind === "compareAndSet" ? (operation.expected ?? null) : (known.get(client) ?? null));
    if (kind === "set" && result === "ok") known.set(client, value);
    if (result === "ok") acknowledged.push(value);
  }

  const left = new Set<string>();
  for (let value = last; value !== null && !left.has(value); value = bases.get(value) ?? null)
    left.add(value);
  return {
    acknowledged: acknowledged.length,
    lost: acknowledged.filter((value) => !left.has(value)).length,
  };
}

function mayWrite({ kind, result, effect, expected }: Operation): boolean {
  if (result === "fail") return false;
  if (kind === "set") return true;
  return kind === "compareAndSet" && (result === "ok" ? effect === "wrote" : (expected ?? null) !== null);
}

import { countingCalls } from "../../engine/check/decisive-reads.ts";
import type { createIsolation } from "../../engine/check/invariants/isolation.ts";
import { strictSerializable } from "../../engine/check/transactions/isolation-levels.ts";
import type { Data, Operation } from "../../engine/contract/history.ts";
import type { Invariant, RunRecord, Violation } from "../../engine/contract/invariant.ts";
import { groupBy } from "../../engine/kernel/collections.ts";
import { clockBandMs } from "../../engine/plan/clock-band.ts";
import { storeEventsOf } from "../specification/store-events.ts";
import {
  type CommandResult,
  elementOf,
  type TimedOutput,
  type TransactionInput,
} from "../workload/redis-input.ts";
import { promisesAtomicTransactions } from "./server-promises.ts";

const NAME = "atomic-transactions";

let checker: { readonly createIsolation: typeof createIsolation } | null = null;

/**
 * Loads the transaction checker on demand, since few plans need it. This reads files, so it must finish
 * before a run starts.
 */
export async function loadTransactionChecker(): Promise<void> {
  checker ??= await import("../../engine/check/invariants/isolation.ts");
}

/**
 * Checks that transactions and scripts are strictly serializable: each is visible completely or not at all,
 * and nothing interleaves with it. Where the server does not guarantee this across keys, it must hold for
 * each key. A single node guarantees it across keys for acknowledged transactions without renames.
 *
 * Under every policy, a single-key transaction must succeed or fail as a whole, and must read the clock when
 * it executes.
 *
 * Reports at most one violation, and prefers one that breaks a guarantee.
 */
export const atomicTransactions: Invariant = {
  name: NAME,
  evidence: countingCalls("transaction"),
  summary: "A transaction is visible completely or not at all, and no other command interleaves with it.",
  isUnconditional: true,
  isPrefixClosed: true,
  check(run) {
    const all = run.history.filter(({ f }) => f === "transaction");
    if (all.length === 0 || run.plan.protocol !== "redis") return [];
    const sentAs = (...forms: TransactionInput["as"][]): Operation[] =>
      all.filter(({ input }) => forms.includes((input as TransactionInput).as));
    const onOneKey =
      mixedOutcome(sentAs("publish")) ?? timeReversal(run, sentAs("timed-multi", "timed-script"));
    if (onOneKey !== undefined) return [onOneKey];
    const ofLists = sentAs("multi", "script");
    const found = anomalyOf(run, ofLists, () => true) ?? interrupted(sentAs("rename"));
    if (found === undefined) return [];
    if (promisesAtomicTransactions(run.plan)) return [found];
    const isAlone = run.plan.cluster.machines.length === 1;
    const broken = anomalyOf(run, ofLists, ({ result }) => isAlone && result === "ok");
    return [broken ?? { ...found, endedBy: "the server splits a transaction" }];
  },
};

/**
 * Finds a violation of strict serializability.
 * @param isWhole whether a transaction must be atomic across keys. If not, its steps on each key count as a
 * separate transaction.
 */
function anomalyOf(
  run: RunRecord,
  transactions: readonly Operation[],
  isWhole: (transaction: Operation) => boolean,
): Violation | undefined {
  const sent = transactions.map(stepsOf);
  const judged = storeEventsOf(run).hasEvicted ? splitAtEvictions(sent) : sent;
  const history = transactions.flatMap((operation, index) => {
    const steps = judged[index] as Data[][];
    const parts = isWhole(operation) ? [steps] : [...groupBy(steps, ([, list]) => list as string).values()];
    // Give each part its own client, so that the parts of a transaction stay unordered. Real time still
    // orders a client's transactions.
    return parts.map((part, at) => ({
      ...operation,
      client: `${operation.id} ${at}`,
      input: part,
      output: part,
    }));
  });
  if (checker === null)
    throw new Error("the checker of transactions is not loaded: call prepare(plan) of the cache");
  const [serializable] = checker.createIsolation([strictSerializable]);
  const [found] = serializable?.check({ ...run, history }) ?? [];
  if (found === undefined) return undefined;
  const ids = new Set(found.operations.map(({ id }) => id));
  return { ...found, invariant: NAME, operations: transactions.filter(({ id }) => ids.has(id)) };
}

function stepsOf(operation: Operation): Data[][] {
  const input = operation.input as TransactionInput;
  return input.steps.map(([step, list], at) => [
    step,
    `${operation.key} ${list}`,
    step === "append" ? elementOf(input, at) : ((operation.output as Data[][] | null)?.[at]?.[2] ?? null),
  ]);
}

/**
 * Splits each list's history at evictions. An evicted list restarts empty, so each distinct first element
 * identifies a separate list. Empty reads, and appends that were never read, cannot be assigned to a list and
 * are dropped.
 */
function splitAtEvictions(transactions: readonly Data[][][]): Data[][][] {
  const firstOf = new Map<Data | undefined, Data>();
  for (const [, , read] of transactions.flat())
    if (Array.isArray(read)) for (const element of read) firstOf.set(element, read[0]);
  return transactions.map((steps) =>
    steps.flatMap(([step = null, list, value = null]) => {
      const first = Array.isArray(value) ? value[0] : firstOf.get(value);
      return first === undefined ? [] : [[step, `${list as string} from ${String(first)}`, value]];
    }),
  );
}

function interrupted(renames: readonly Operation[]): Violation | undefined {
  const wrong = renames.find(
    ({ result, input, output }) =>
      result === "ok" && (output as string[]).join() !== `OK,OK, ${(input as TransactionInput).value}`,
  );
  if (wrong === undefined) return undefined;
  const summary = `${wrong.id} set a key, renamed it and read it in one transaction, and got ${JSON.stringify(wrong.output)}`;
  return { invariant: NAME, key: wrong.key, summary, operations: [wrong], notes: [] };
}

/** Finds a transaction whose only write failed, but whose EXEC succeeded or whose message was published. */
function mixedOutcome(transactions: readonly Operation[]): Violation | undefined {
  for (const operation of transactions) {
    const [exec, write, delivery] = (operation.output ?? []) as CommandResult[];
    if (write === "ok" || (exec !== "ok" && delivery !== "ok")) continue;
    const effect = delivery === "ok" ? "its message was published" : "EXEC returned no error";
    const summary = `the only write of transaction ${operation.id} failed, but ${effect}`;
    return { invariant: NAME, key: operation.key, summary, operations: [operation], notes: [] };
  }
  return undefined;
}

/**
 * Finds a transaction that saw an earlier time than its predecessor in counter order, by more than the clock
 * skew.
 */
function timeReversal(run: RunRecord, transactions: readonly Operation[]): Violation | undefined {
  // Expiry times are rounded to milliseconds.
  const toleranceMs = clockBandMs(run.plan.faults) + 1;
  const { hasEvicted } = storeEventsOf(run);
  const seenBy = ({ output }: Operation): TimedOutput => output as TimedOutput;
  const acknowledged = transactions.filter(({ result }) => result === "ok");
  for (const [key, ofKey] of groupBy(acknowledged, (operation) => operation.key)) {
    // Order the transactions by the counter value that they saw. An evicted counter restarts, so after any
    // eviction order them by call time instead.
    const ordered = ofKey.toSorted((a, b) =>
      hasEvicted ? a.callUs - b.callUs : seenBy(a).count - seenBy(b).count,
    );
    for (const field of ["timeMs", "expiryMs"] as const) {
      let latest = ordered[0] as Operation;
      for (const operation of ordered) {
        const backMs = seenBy(latest)[field] - seenBy(operation)[field];
        if (backMs < 0) latest = operation;
        if (backMs <= toleranceMs || (hasEvicted && latest.returnUs >= operation.callUs)) continue;
        const subject = field === "timeMs" ? "its TIME" : "the start of its TTL";
        const summary = `${operation.id} took effect after ${latest.id}, but ${subject} was ${backMs.toFixed(1)} ms earlier`;
        return { invariant: NAME, key, summary, operations: [latest, operation], notes: [] };
      }
    }
  }
  return undefined;
}

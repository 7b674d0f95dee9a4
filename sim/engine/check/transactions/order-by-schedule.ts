import { type Order, ORDERS } from "./cycle.ts";
import type { Evidence } from "./evidence.ts";
import type { Instants } from "./place-graph.ts";
import type { RegisterReads } from "./register-reads.ts";
import { schedule } from "./schedule.ts";
import { committedInOrder } from "./time-order.ts";
import { TransactionLog, FOUND_NOTHING, WRITE } from "./transaction-log.ts";
import { gatherVersions } from "./versions.ts";
import {
  isImplied,
  type Level,
  type LinkedTransactions,
  MILDEST,
  type WriteOrderFlaw,
  type WriteOrderFlaws,
} from "./write-order-flaws.ts";
import { at } from "./columns.ts";
import { valueOf } from "./found.ts";

/**
 * How far the serial order may depart from real-time order, in positions of the history. These limits are
 * tried in turn for isolation levels that do not require real-time order.
 */
const SLACKS = [0, 256];

/**
 * Whether the scheduler finds a serial order in which each transaction takes effect between its call and its
 * return.
 */
export function isStrict(evidence: Evidence, reads: RegisterReads): boolean {
  const scheduling = { instants: "one", order: "realtime", slack: 0 } as const;
  return schedule(evidence, gatherVersions(evidence, reads), scheduling).kind === "found";
}

/**
 * Decides isolation levels for register transactions in nearly linear time. A complete schedule proves a
 * level. If the scheduler gets stuck, the transactions around that point are checked exhaustively, which may
 * prove a violation.
 *
 * @param judge runs the exhaustive check on a small log
 */
export function orderBySchedule(
  evidence: Evidence,
  reads: RegisterReads,
  isBroken: (level: Level) => boolean,
  judge: (log: TransactionLog) => LinkedTransactions & WriteOrderFlaws,
): WriteOrderFlaws {
  const versions = gatherVersions(evidence, reads);
  const flaws: WriteOrderFlaw[] = [];
  const kept: Level[] = [];
  const undecided: Level[] = [];
  const looked = new Set<number>();
  for (const order of ORDERS.toReversed()) {
    for (const instants of ["one", "two"] as const) {
      const level: Level = { anomaly: MILDEST[instants], order };
      const isDecided = (): boolean =>
        isBroken(level) ||
        kept.some((stronger) => isImplied(level, stronger)) ||
        flaws.some((flaw) => isImplied(flaw, level));
      if (isDecided()) continue;
      if (isKept(instants, order)) kept.push(level);
      else if (!isDecided()) undecided.push(level);
    }
  }
  return {
    flaws: flaws.filter((flaw, place) =>
      flaws.every(
        (other, at) => at === place || !isImplied(other, flaw) || (isImplied(flaw, other) && at > place),
      ),
    ),
    undecided: undecided.filter((level) => !flaws.some((flaw) => isImplied(flaw, level))),
  };

  function isKept(instants: Instants, order: Order): boolean {
    for (const slack of order === "realtime" ? [0] : SLACKS) {
      const result = schedule(evidence, versions, { instants, order, slack });
      if (result.kind === "found") return true;
      const [first] = result.circle;
      if (first === undefined || looked.has(first)) continue;
      looked.add(first);
      const around = judge(logAround(evidence, result.circle));
      flaws.push(...around.flaws.map((flaw) => ({ ...flaw, within: around })));
    }
    return false;
  }
}

/** The number of transactions to include before and after the point where the scheduler got stuck. */
const BEFORE = 300;
const AFTER = 60;

/**
 * Extracts a log of the transactions around the given ones, plus the writes that they read. Any valid order
 * of the whole log is also valid for this one, so an anomaly found here is an anomaly of the whole.
 */
function logAround(evidence: Evidence, some: readonly number[]): TransactionLog {
  const { log, writers } = evidence;
  const { begins, kinds, keys, values, owners, partsFrom, results } = log;
  const begin = (each: number): number => begins[each] as number;
  const inOrder = committedInOrder(evidence);
  const places = some.map((each) => inOrder.indexOf(each));
  const from = Math.max(0, Math.min(...places) - BEFORE);
  const within = new Set(inOrder.slice(from, Math.max(...places) + AFTER));
  /**
   * For each transaction outside the extracted range (`within`), those of its writes that a transaction
   * inside the range has read.
   */
  const earlier = new Map<number, Set<number>>();
  for (const each of within) {
    for (let part = at(partsFrom, each); part < at(partsFrom, each + 1); part++) {
      const write = at(kinds, part) === WRITE ? -1 : writers.find(at(keys, part), at(values, part));
      if (write < 0 || at(kinds, part) === FOUND_NOTHING) continue;
      const writer = at(owners, write);
      if (within.has(writer)) continue;
      earlier.set(writer, (earlier.get(writer) ?? new Set()).add(write));
    }
  }
  const sub = new TransactionLog(log.initial);
  const add = (each: number, isKept: (part: number) => boolean): void => {
    const parts = [];
    for (let part = at(partsFrom, each); part < at(partsFrom, each + 1); part++) {
      if (!isKept(part)) continue;
      const f = at(kinds, part) === WRITE ? ("write" as const) : ("read" as const);
      parts.push({ f, key: log.keyNames[at(keys, part)] ?? null, value: valueOf(log, part) });
    }
    sub.add(
      {
        line: log.lines[each] as number,
        process: log.clientNames[log.clients[each] as number] as string,
        result: results[each] ?? "ok",
        callAt: begin(each),
        returnAt: log.ends[each] as number,
      },
      { group: null, parts },
    );
  };
  for (const [each, writes] of [...earlier].sort(([a], [b]) => begin(a) - begin(b)))
    add(each, (part) => writes.has(part));
  for (const each of inOrder.slice(from)) if (within.has(each)) add(each, () => true);
  return sub;
}

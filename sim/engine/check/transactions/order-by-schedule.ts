import { type Order, ORDERS } from "./cycle.ts";
import type { Evidence } from "./evidence.ts";
import type { JudgedTransactions } from "./judge-transactions.ts";
import type { Moments } from "./place-graph.ts";
import type { RegisterReads } from "./register-reads.ts";
import { schedule } from "./schedule.ts";
import { logAround } from "./sub-log.ts";
import type { TransactionLog } from "./transaction-log.ts";
import { gatherVersions } from "./versions.ts";
import {
  isImplied,
  type Level,
  MILDEST,
  type WriteOrderFlaw,
  type WriteOrderFlaws,
} from "./write-order-flaws.ts";

/** How far from the order of time transactions may take effect where it does not matter, in places of the history. */
const SLACKS = [0, 256];

/** Whether transactions may have taken effect one after the other, each between its beginning and its end. */
export function isStrict(evidence: Evidence, reads: RegisterReads): boolean {
  const scheduling = { moments: "one", order: "realtime", slack: 0 } as const;
  return schedule(evidence, gatherVersions(evidence, reads), scheduling).kind === "found";
}

/**
 * Decides levels of transactions on registers in time nearly linear: an order in which all take effect proves one. Where
 * none is found, those around the place where nothing went on are looked at closely: they may show why there is none.
 *
 * @param judge judges a few transactions
 */
export function orderBySchedule(
  evidence: Evidence,
  reads: RegisterReads,
  isBroken: (level: Level) => boolean,
  judge: (log: TransactionLog) => JudgedTransactions,
): WriteOrderFlaws {
  const versions = gatherVersions(evidence, reads);
  const flaws: WriteOrderFlaw[] = [];
  const kept: Level[] = [];
  const undecided: Level[] = [];
  const looked = new Set<number>();
  for (const order of ORDERS.toReversed()) {
    for (const moments of ["one", "two"] as const) {
      const level: Level = { anomaly: MILDEST[moments], order };
      const isDecided = (): boolean =>
        isBroken(level) ||
        kept.some((stronger) => isImplied(level, stronger)) ||
        flaws.some((flaw) => isImplied(flaw, level));
      if (isDecided()) continue;
      if (isKept(moments, order)) kept.push(level);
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

  function isKept(moments: Moments, order: Order): boolean {
    for (const slack of order === "realtime" ? [0] : SLACKS) {
      const result = schedule(evidence, versions, { moments, order, slack });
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

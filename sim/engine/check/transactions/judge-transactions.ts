import { type DirectAnomaly, DirectFindings } from "./anomalies.ts";
import { type Cycle, ORDERS } from "./cycle.ts";
import { createGraph } from "./dependency-graph.ts";
import { gatherEvidence } from "./evidence.ts";
import { findCycles } from "./find-cycles.ts";
import { findFracturedRead } from "./fractured-reads.ts";
import { forbidsCycle, type IsolationLevel, isolationLevels, levelNamed } from "./isolation-levels.ts";
import { findListAnomalies } from "./list-anomalies.ts";
import { linkLists } from "./list-dependencies.ts";
import { isStrict, orderBySchedule } from "./order-by-schedule.ts";
import { linkRegisters } from "./register-dependencies.ts";
import { readRegisters } from "./register-reads.ts";
import { splitComponents, wholeGraph } from "./split-components.ts";
import { linkClients, linkTimes } from "./time-order.ts";
import { type TransactionLog, WRITE } from "./transaction-log.ts";
import type { LevelVerdict } from "./transaction-report.ts";
import {
  findAppendOrderFlaws,
  findWriteOrderFlaws,
  type LinkedTransactions,
  type WriteOrderFlaws,
} from "./write-order-flaws.ts";
import { pairAppends, pairWrites } from "./write-pairs.ts";

export interface JudgedTransactions extends LinkedTransactions, WriteOrderFlaws {
  readonly direct: DirectFindings;
  /** The cycles worth reporting; see `informativeCycles`. */
  readonly cycles: readonly Cycle[];
  readonly levels: readonly LevelVerdict[];
}

/** Size limits for the exhaustive search over write orders. */
const ORDERED_TRANSACTIONS_MAX = 6000;
const ORDERED_NODES_MAX = 3 * ORDERED_TRANSACTIONS_MAX;
const PAIRS_MAX = 500_000;

/**
 * Finds the anomalies of Adya (1999) with the method of Kingsbury and Alvaro (Elle, 2020). Lists reveal the
 * order of their writes. For registers that order is mostly unknown, so a valid one is searched for.
 *
 * @param orderedMax with more transactions than this, write orders are not searched exhaustively
 */
export function judgeTransactions(
  log: TransactionLog,
  orderedMax = ORDERED_TRANSACTIONS_MAX,
): JudgedTransactions {
  const evidence = gatherEvidence(log);
  const direct = new DirectFindings(log);
  const graph = createGraph(log.count);
  const unseen = linkLists(graph, evidence, findListAnomalies(evidence, direct), direct);
  const reads = readRegisters(evidence, direct);
  linkRegisters(graph, evidence, reads, direct);
  linkClients(graph, evidence);
  linkTimes(graph, evidence);

  const { components, of } = splitComponents(graph);
  const cycles = informativeCycles(components.flatMap(findCycles), direct.counts);
  const isBroken = (level: Pick<Cycle, "anomaly" | "order">): boolean =>
    isolationLevels.some(
      (each) =>
        each.cycle === level.anomaly && each.order === level.order && isRuledOut(each, direct.counts, cycles),
    );
  // Snapshot the edge count, because the search adds the edges that it tries to the graph.
  const known = { ...graph, from: { ...graph.from } };
  const { flaws, undecided } = orderUnknown();
  const mayBeFractured =
    direct.counts.size > 0 || [...cycles, ...flaws, ...undecided].some(({ order }) => order === "none");
  if (mayBeFractured && !isRuledOut(READ_ATOMIC, direct.counts, cycles))
    findFracturedRead(known, evidence, direct);
  const levels = isolationLevels.map((level): LevelVerdict => {
    const isUnknown = undecided.some(
      ({ anomaly, order }) => anomaly === level.cycle && order === level.order,
    );
    const isInvalid = isRuledOut(level, direct.counts, [...cycles, ...flaws]);
    return { name: level.name, verdict: isInvalid ? "invalid" : isUnknown ? "unknown" : "valid" };
  });
  return { evidence, graph, direct, cycles, flaws, undecided, levels };

  function orderUnknown(): WriteOrderFlaws {
    const hasWhole = hasRegisters(log);
    const isAllWhole = hasWhole && unseen.size === 0 && log.lists.every((list) => list === undefined);
    if (isAllWhole && !isBroken(STRICTEST) && isStrict(evidence, reads)) return { flaws: [], undecided: [] };
    const isLarge = log.count > orderedMax;
    const writes = isLarge ? null : pairWrites(evidence, reads, PAIRS_MAX);
    if (writes === null && hasWhole) {
      return isAllWhole
        ? orderBySchedule(evidence, reads, isBroken, (some) => judgeTransactions(some))
        : { flaws: [], undecided: ALL_ORDERED };
    }
    if (writes !== null && writes.length > 0) {
      const appends = pairAppends(unseen, of, PAIRS_MAX);
      if (appends === null) return { flaws: [], undecided: ALL_ORDERED };
      return findWriteOrderFlaws(graph, wholeGraph(graph), [...appends, ...writes], isBroken);
    }
    const found = components.map((component, number) => {
      const pairsMax = component.nodeCount > ORDERED_NODES_MAX ? 0 : PAIRS_MAX;
      return findAppendOrderFlaws(
        graph,
        component,
        () => pairAppends(unseen, of, pairsMax, number),
        isBroken,
      );
    });
    return {
      flaws: found.flatMap(({ flaws }) => flaws),
      undecided: found.flatMap(({ undecided }) => undecided),
    };
  }
}

/**
 * Whether any key is overwritten instead of appended to. If so, the dependencies do not reveal the order of
 * all writes.
 */
export function hasRegisters(log: TransactionLog): boolean {
  return log.hasPart((kind) => kind === WRITE);
}

/** The checks whose verdict depends on the order of writes. */
const ALL_ORDERED = isolationLevels
  .filter(({ cycle }) => cycle === "G2-item" || cycle === "G-nonadjacent-item")
  .map(({ cycle: anomaly, order }) => ({ anomaly, order }));

const READ_ATOMIC = levelNamed("read-atomic") as IsolationLevel;
const STRICTEST = { anomaly: "G2-item", order: "realtime" } as const;

type Counts = ReadonlyMap<DirectAnomaly, number>;

function isRuledOut(
  level: (typeof isolationLevels)[number],
  direct: Counts,
  cycles: readonly Pick<Cycle, "anomaly" | "order">[],
): boolean {
  return (
    level.forbids.some((anomaly) => direct.has(anomaly)) || cycles.some((cycle) => forbidsCycle(level, cycle))
  );
}

const CYCLES_KEPT_MAX = 20;

/**
 * Selects the cycles to report: the first few that consist only of data dependencies, and any other cycle
 * that rules out an isolation level that the selected ones still allow.
 */
function informativeCycles(cycles: readonly Cycle[], direct: Counts): Cycle[] {
  const kept: Cycle[] = [];
  for (const order of ORDERS) {
    for (const cycle of cycles.filter((each) => each.order === order)) {
      const isKept =
        (order === "none" && kept.length < CYCLES_KEPT_MAX) ||
        isolationLevels.some((level) => forbidsCycle(level, cycle) && !isRuledOut(level, direct, kept));
      if (isKept) kept.push(cycle);
    }
  }
  return kept;
}

import { adjacencyOf } from "./adjacency.ts";
import type { DirectFindings } from "./anomalies.ts";
import { at } from "./columns.ts";
import { findComponents } from "./components.ts";
import { addEdge, ALL_KINDS, createGraph, type DependencyGraph, WR, WW } from "./dependency-graph.ts";
import type { Evidence } from "./evidence.ts";
import { shownKey, shownPart } from "./shown.ts";
import { FOUND_LIST, FOUND_NOTHING, FOUND_VALUE } from "./transaction-log.ts";
import { isWrite, NOBODY } from "./writers.ts";

/** The source of a read that returned the initial value. */
const BEGINNING = -1;

/**
 * Transaction `seen` must precede transaction `source`: a reader saw one write of `seen`, but its `read` of
 * another key that `seen` wrote returned the value of `source`.
 */
interface Demand {
  readonly read: number;
  readonly seen: number;
  readonly source: number;
}

/**
 * Finds a transaction that saw one write of another transaction and missed a second one, which read atomicity
 * forbids. A reader of one write must see the writer's other writes, or later ones. That orders the writers,
 * and the order must be acyclic (Biswas and Enea, "On the Complexity of Checking Transactional Consistency",
 * 2019).
 *
 * @param graph must have no cycle of ww and wr edges
 */
export function findFracturedRead(
  graph: DependencyGraph,
  evidence: Evidence,
  findings: DirectFindings,
): void {
  const { log } = evidence;
  const order = createGraph(log.count);
  for (let edge = 0; edge < graph.from.length; edge++) {
    const kind = at(graph.kind, edge);
    if (kind === WW || kind === WR) addEdge(order, at(graph.from, edge), at(graph.to, edge), kind, 0);
  }
  const demands = Array.from({ length: log.count }, (_, reader) => demandsOf(evidence, reader)).flat();
  for (const { seen, source } of demands) if (source !== BEGINNING) addEdge(order, seen, source, WW, 0);
  const { of } = findComponents(order, adjacencyOf(order), ALL_KINDS);
  const broken = demands.find(
    ({ seen, source }) => source === BEGINNING || (of[seen] !== -1 && of[seen] === of[source]),
  );
  if (broken === undefined) return;
  const { read, seen, source } = broken;
  const key = at(log.keys, read);
  const transactions = [at(log.owners, read), seen, ...(source === BEGINNING ? [] : [source])];
  findings.add("fractured-read", key, transactions, (t1, t2, t3) => {
    const why =
      t3 === undefined ? "" : ` of ${t3}, and no order of the writes has that after ${t2} for all readers`;
    return `${t1} read from ${t2}, which also wrote ${shownKey(log, key)}, but found ${shownPart(log, read)}${why}`;
  });
}

function demandsOf(evidence: Evidence, reader: number): Demand[] {
  const { partsFrom, kinds, keys } = evidence.log;
  const readOf = new Map<number, Omit<Demand, "seen">>();
  for (let read = at(partsFrom, reader); read < at(partsFrom, reader + 1); read++) {
    const source = sourceOf(evidence, read);
    if (source !== null && source !== reader) readOf.set(at(keys, read), { read, source });
  }
  const demands: Demand[] = [];
  for (const seen of new Set(Array.from(readOf.values(), ({ source }) => source))) {
    if (seen === BEGINNING) continue;
    for (let part = at(partsFrom, seen); part < at(partsFrom, seen + 1); part++) {
      const other = isWrite(at(kinds, part)) ? readOf.get(at(keys, part)) : undefined;
      if (other !== undefined && other.source !== seen) demands.push({ ...other, seen });
    }
  }
  return demands;
}

/**
 * The transaction whose write a read returned. Null unless the part is a read, is the first on its key, and
 * has a known writer.
 */
function sourceOf({ log, writers, listOrders, previous }: Evidence, part: number): number | null {
  const [kind, key, value] = [at(log.kinds, part), at(log.keys, part), at(log.values, part)];
  if (previous[part] !== -1) return null;
  if (kind === FOUND_NOTHING)
    return writers.find(key, log.numbers.numberOf(log.initial)) === NOBODY ? BEGINNING : null;
  if (kind !== FOUND_VALUE && kind !== FOUND_LIST) return null;
  const write =
    kind === FOUND_VALUE ? writers.find(key, value) : (listOrders[key]?.writers[value - 1] ?? NOBODY);
  return write < 0 ? null : at(log.owners, write);
}

import { addEdge, type DependencyGraph, ON, PROCESS, REALTIME } from "./dependency-graph.ts";
import type { Evidence } from "./evidence.ts";
import type { TransactionLog } from "./transaction-log.ts";

const NO_KEY = -1;

/** Adds session-order edges between the consecutive transactions of each client. */
export function linkClients(graph: DependencyGraph, evidence: Evidence): void {
  const inOrder = committedInOrder(evidence);
  const previous = clientOrder(evidence.log, inOrder);
  for (const each of inOrder) {
    if (previous[each] !== -1) addEdge(graph, previous[each] as number, each, PROCESS, NO_KEY);
  }
}

/** For each transaction, the previous completed transaction of its client, or -1. */
export function clientOrder(log: TransactionLog, inOrder: Int32Array): Int32Array {
  const latest = new Int32Array(log.clientNames.length).fill(-1);
  const found = new Int32Array(log.count).fill(-1);
  for (const each of inOrder) {
    const client = log.clients[each] as number;
    found[each] = latest[client] as number;
    // An indeterminate transaction may take effect after later transactions of its client, so it precedes
    // none of them.
    if (log.ends[each] !== Number.POSITIVE_INFINITY) latest[client] = each;
  }
  return found;
}

/**
 * Adds real-time edges from each transaction to those that began after it ended. They pass through a chain of
 * junctions, one for each end, because direct edges would be quadratic in number.
 */
export function linkTimes(graph: DependencyGraph, { log, isCommitted }: Evidence): void {
  const { begins, ends } = log;
  const beginning = inOrderOf(begins);
  let next = 0;
  let junction = -1;
  for (const transaction of inOrderOf(ends)) {
    const end = ends[transaction] as number;
    if (isCommitted[transaction] === 0 || end === Number.POSITIVE_INFINITY) continue;
    beginUntil(end);
    const own = graph.nodeCount++;
    if (junction !== -1) addEdge(graph, junction, own, ON, NO_KEY);
    addEdge(graph, transaction, own, REALTIME, NO_KEY);
    junction = own;
  }
  beginUntil(Number.POSITIVE_INFINITY);

  /**
   * Adds an edge from the current junction (a helper node for the latest transaction end) to each committed
   * transaction that began by `end` and has no such edge yet.
   */
  function beginUntil(end: number): void {
    for (; next < beginning.length; next++) {
      const transaction = beginning[next] as number;
      if ((begins[transaction] as number) > end) return;
      if (junction !== -1 && isCommitted[transaction] === 1)
        addEdge(graph, junction, transaction, ON, NO_KEY);
    }
  }
}

/** The committed transactions, in the order in which they began. */
export function committedInOrder({ log, isCommitted }: Evidence): Int32Array {
  return inOrderOf(log.begins).filter((each) => isCommitted[each] === 1);
}

export function inOrderOf(moments: readonly number[]): Int32Array {
  const order = Int32Array.from(moments, (_moment, index) => index);
  let isSorted = true;
  for (let index = 1; index < moments.length && isSorted; index++) {
    isSorted = (moments[index - 1] as number) <= (moments[index] as number);
  }
  return isSorted ? order : order.sort((a, b) => (moments[a] as number) - (moments[b] as number) || a - b);
}

import { addEdge, type DependencyGraph, ON, PROCESS, REALTIME } from "./dependency-graph.ts";
import type { TransactionLog } from "./transaction-log.ts";

const NO_KEY = -1;

/** Adds session-order edges between the consecutive transactions of each client. */
export function linkClients(
  graph: DependencyGraph,
  { clients, begins, ends, clientNames }: TransactionLog,
  isCommitted: Uint8Array,
): void {
  const latest = new Int32Array(clientNames.length).fill(-1);
  for (const transaction of inOrderOf(begins)) {
    if (isCommitted[transaction] === 0) continue;
    const client = clients[transaction] as number;
    const before = latest[client] as number;
    if (before !== -1) addEdge(graph, before, transaction, PROCESS, NO_KEY);
    // An indeterminate transaction may take effect after later transactions of its client, so it gets no outgoing edge.
    if (ends[transaction] !== Number.POSITIVE_INFINITY) latest[client] = transaction;
  }
}

/**
 * Adds real-time edges from each transaction to those that began after it ended. They pass through a chain of junctions, one for
 * each end, because direct edges would be quadratic in number.
 */
export function linkTimes(
  graph: DependencyGraph,
  { begins, ends }: TransactionLog,
  isCommitted: Uint8Array,
): void {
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
   * Adds an edge from the current junction (a helper node for the latest transaction end) to each committed transaction that
   * began by `end` and has no such edge yet.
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

function inOrderOf(moments: readonly number[]): Int32Array {
  const order = Int32Array.from(moments, (_moment, index) => index);
  let isSorted = true;
  for (let index = 1; index < moments.length && isSorted; index++) {
    isSorted = (moments[index - 1] as number) <= (moments[index] as number);
  }
  return isSorted ? order : order.sort((a, b) => (moments[a] as number) - (moments[b] as number) || a - b);
}

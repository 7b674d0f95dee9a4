import type { Drawing } from "../drawing.ts";
import { adjacencyOf } from "./adjacency.ts";
import { findComponents } from "./components.ts";
import { ALL_KINDS } from "./dependency-graph.ts";
import { createNames } from "./explain-cycle.ts";
import { hasRegisters, type JudgedTransactions } from "./judge-transactions.ts";
import { showTransactions } from "./show-transactions.ts";
import { committedInOrder, inOrderOf } from "./time-order.ts";
import type { TransactionReport } from "./transaction-report.ts";

const DRAWN_MAX = 150;

/**
 * Draws the transactions that are involved in anomalies, and those that began around the same time as the
 * first of them. If there are no anomalies, draws the first transactions.
 */
export function drawTransactions(judged: JudgedTransactions, { findings }: TransactionReport): Drawing {
  const { log, isCommitted } = judged.evidence;
  const wrong = new Set(findings.flatMap(({ transactions }) => transactions.map(({ line }) => line)));
  const inOrder = [...inOrderOf(log.begins)];
  const lineOf = (transaction: number): number => log.lines[transaction] as number;
  const firstWrong = inOrder.findIndex((transaction) => wrong.has(lineOf(transaction)));
  const from = Math.max(0, Math.min(firstWrong - DRAWN_MAX / 3, log.count - DRAWN_MAX));
  const drawn = inOrder.filter(
    (transaction, place) => wrong.has(lineOf(transaction)) || (place >= from && place < from + DRAWN_MAX),
  );
  const places = findings.length === 0 ? placesOf(judged) : null;
  const names = createNames();
  drawn.forEach(names.nameOf);
  const shown = showTransactions(log, names, new Set());
  return {
    title: null,
    hiddenCount: log.count - drawn.length,
    operations: drawn.map((transaction, index) => {
      const { line, process, result, did } = shown[index] as (typeof shown)[number];
      const end = log.ends[transaction] as number;
      return {
        line,
        process,
        what: did,
        result,
        callAt: log.begins[transaction] as number,
        returnAt: end === Number.POSITIVE_INFINITY ? null : end,
        place: isCommitted[transaction] === 1 ? (places?.get(transaction) ?? null) : null,
        isWrong: wrong.has(line),
      };
    }),
  };
}

/**
 * Numbers the transactions in a serial order that respects the dependencies. Null if the graph has cycles or
 * may lack edges.
 */
function placesOf({ graph, evidence }: JudgedTransactions): ReadonlyMap<number, number> | null {
  if (hasRegisters(evidence.log)) return null;
  const { count, height } = findComponents(graph, adjacencyOf(graph), ALL_KINDS);
  if (count > 0) return null;
  const committed = [...committedInOrder(evidence)];
  committed.sort((a, b) => (height[b] as number) - (height[a] as number));
  return new Map(committed.map((transaction, place) => [transaction, place + 1]));
}

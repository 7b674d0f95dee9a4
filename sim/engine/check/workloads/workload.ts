import { HistoryProblem } from "../formats/history-problem.ts";
import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import { canonicalText } from "../models/call.ts";
import type {
  ShownTransaction,
  TransactionFinding,
  TransactionReport,
} from "../transactions/transaction-report.ts";

/** What a verdict without isolation levels says. */
export interface Guarantee {
  /** The verdict on a right history: "eventually consistent". */
  readonly verdict: string;
  /** What an anomaly breaks: "eventual consistency". */
  readonly noun: string;
  /** All that the verdict stands for. */
  readonly checks: string;
}

/** A standard test of Jepsen or Maelstrom with one guarantee. Each key is judged separately. */
export interface Workload extends Guarantee {
  /** Follows "judged as". */
  readonly name: string;
  /** Whether `check` uses an initial value. */
  readonly hasInitial: boolean;
  /**
   * @param operations those of one key, in the order of their calls
   * @throws HistoryProblem
   */
  check(operations: readonly RecordedOperation[], findings: Findings, initial: Data | undefined): void;
}

/** Collects what a checker finds. A summary calls the operations that it shows T1, T2 and so on. */
export interface Findings {
  readonly forbid: (anomaly: string, summary: string, shown: readonly RecordedOperation[]) => void;
  /** An anomaly that the guarantee permits. */
  readonly permit: Findings["forbid"];
  /** Without a violation, the verdict is `unknown` for this reason. */
  leaveUndecided(reason: string): void;
  /** Adds to a count that a note gives. */
  count(what: string, count: number): void;
  report(): { readonly transactions: TransactionReport; readonly notes: readonly string[] };
}

/** Of each anomaly. */
export const FINDINGS_MAX = 3;
const DID_LENGTH_MAX = 100;

export const EVENTUAL = { verdict: "eventually consistent", noun: "eventual consistency" } as const;

export function createFindings({ verdict, noun, checks }: Guarantee, did = didOf): Findings {
  const anomalies = new Map<string, number>();
  const counts = new Map<string, number>();
  const findings: TransactionFinding[] = [];
  let undecided: string | undefined;
  const adder =
    (isForbidden: boolean): Findings["forbid"] =>
    (anomaly, summary, shown) => {
      const count = (anomalies.get(anomaly) ?? 0) + 1;
      anomalies.set(anomaly, count);
      if (count > FINDINGS_MAX) return;
      const breaks = isForbidden ? noun : "nothing that is expected";
      const transactions = showOperations(shown, did);
      findings.push({ anomaly, breaks, isForbidden, summary, transactions, cycles: [], notes: [] });
    };
  return {
    forbid: adder(true),
    permit: adder(false),
    leaveUndecided(reason) {
      undecided ??= reason;
    },
    count(what, count) {
      if (count > 0) counts.set(what, (counts.get(what) ?? 0) + count);
    },
    report: () => ({
      transactions: {
        expected: verdict,
        checks,
        ...(undecided !== undefined && { undecided }),
        levels: [],
        anomalies: Object.fromEntries(anomalies),
        findings: findings.toSorted((a, b) => Number(b.isForbidden) - Number(a.isForbidden)),
      },
      notes: Array.from(counts, ([what, count]) => `${what}: ${count}.`),
    }),
  };
}

export function showOperations(operations: readonly RecordedOperation[], did = didOf): ShownTransaction[] {
  return operations.map((operation, index) => {
    const { line, process, result } = operation;
    const text = did(operation);
    const cut = text.length > DID_LENGTH_MAX ? `${text.slice(0, DID_LENGTH_MAX)}...` : text;
    return { name: `T${index + 1}`, line, process, result, did: cut };
  });
}

/** "add 3", "read = [1,2]", "add 3 (key a)". */
function didOf({ f, key, input, output }: RecordedOperation): string {
  const [given, found] = [canonicalText(input), canonicalText(output)];
  const call = `${f}${key === null ? "" : ` (key ${key})`}${input === null ? "" : ` ${given}`}`;
  return output === null || found === given ? call : `${call} = ${found}`;
}

/** @throws HistoryProblem when the answer could not be read */
export function answerOf({ output, unread }: RecordedOperation): Data {
  if (unread !== undefined) throw new HistoryProblem(unread.line, unread.message, unread.column);
  return output;
}

/**
 * The list that an operation returned. To Clojure, nil is an empty one.
 *
 * @throws HistoryProblem
 */
export function listAnswerOf(operation: RecordedOperation): readonly Data[] {
  const answer = answerOf(operation) ?? [];
  if (Array.isArray(answer)) return answer;
  throw new HistoryProblem(
    operation.line,
    `expected that the ${operation.f} returns a list, got ${canonicalText(answer)}`,
  );
}

/** @throws HistoryProblem */
export function initialList(initial: Data | undefined): readonly Data[] {
  const list = initial ?? [];
  if (Array.isArray(list)) return list;
  throw new HistoryProblem(
    1,
    `--initial: expected a list of values, as [1 2], got ${JSON.stringify(initial)}`,
  );
}

/**
 * Of the `reads` that succeeded, those that must show the final state: those marked `:final?`, and the one that began
 * last. That one may be stale if a marked read followed it and failed: the system had not settled yet.
 */
export function finalReads(
  reads: readonly RecordedOperation[],
  operations: readonly RecordedOperation[],
): RecordedOperation[] {
  const markedAt = operations.findLast(({ f, isFinal }) => f === "read" && isFinal === true)?.callAt ?? -1;
  return reads.filter(
    (read, index) => read.isFinal === true || (index === reads.length - 1 && read.callAt > markedAt),
  );
}

/** Stands for what `--initial` says: it ended before all operations began. */
export const IN_THE_BEGINNING: RecordedOperation = {
  line: 0,
  process: "in the beginning",
  f: "write",
  key: null,
  input: null,
  output: null,
  result: "ok",
  callAt: -1,
  returnAt: -1,
};

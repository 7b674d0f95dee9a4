import { HistoryProblem } from "../formats/history-problem.ts";
import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import { canonicalText } from "../models/call.ts";
import type {
  ShownTransaction,
  TransactionFinding,
  TransactionReport,
} from "../transactions/transaction-report.ts";

export interface Guarantee {
  /** The verdict for a correct history, such as "eventually consistent". */
  readonly verdict: string;
  /** The name of the guarantee, such as "eventual consistency". */
  readonly noun: string;
  /** A full description of what is checked. */
  readonly checks: string;
}

/**
 * A checker for a standard Jepsen or Maelstrom workload that has one guarantee. Each key is checked
 * separately.
 */
export interface Workload extends Guarantee {
  /** A noun phrase for the workload, which the report prints after "judged as". */
  readonly name: string;
  readonly hasInitial: boolean;
  /**
   * @param operations the operations on one key, in call order
   * @throws HistoryProblem
   */
  check(operations: readonly RecordedOperation[], findings: Findings, initial: Data | undefined): void;
}

/** Collects a checker's findings. A summary refers to the `shown` operations as T1, T2 and so on. */
export interface Findings {
  readonly forbid: (anomaly: string, summary: string, shown: readonly RecordedOperation[]) => void;
  /** Records an anomaly that the guarantee permits. */
  readonly permit: Findings["forbid"];
  /** Makes the verdict `unknown` for this reason, unless a violation is found. */
  leaveUndecided(reason: string): void;
  /** Adds to a counter that the report prints as a note. */
  count(what: string, count: number): void;
  report(): { readonly transactions: TransactionReport; readonly notes: readonly string[] };
}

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

/** Formats an operation, as in "add 3", "read = [1,2]" or "add (key a) 3". */
function didOf({ f, key, input, output }: RecordedOperation): string {
  const [given, found] = [canonicalText(input), canonicalText(output)];
  const call = `${f}${key === null ? "" : ` (key ${key})`}${input === null ? "" : ` ${given}`}`;
  return output === null || found === given ? call : `${call} = ${found}`;
}

/**
 * Returns an operation's output.
 *
 * @throws HistoryProblem if the output could not be parsed
 */
export function answerOf({ output, unread }: RecordedOperation): Data {
  if (unread !== undefined) throw new HistoryProblem(unread.line, unread.message, unread.column);
  return output;
}

/**
 * Returns an operation's output as a list. As in Clojure, nil counts as an empty list.
 *
 * @throws HistoryProblem
 */
export function listOutputOf(operation: RecordedOperation): readonly Data[] {
  const answer = answerOf(operation) ?? [];
  if (Array.isArray(answer)) return answer;
  throw new HistoryProblem(
    operation.line,
    `expected that the ${operation.f} returns a list, got ${canonicalText(answer)}`,
  );
}

/**
 * Returns the value of `--initial` as a list, which is empty by default.
 * @throws HistoryProblem if the value is not a list
 */
export function initialList(initial: Data | undefined): readonly Data[] {
  const list = initial ?? [];
  if (Array.isArray(list)) return list;
  throw new HistoryProblem(
    1,
    `--initial: expected a list of values, as [1 2], got ${JSON.stringify(initial)}`,
  );
}

/**
 * Selects the successful `reads` that must show the final state: those marked `:final?`, and the last one.
 * The last one is exempt if a marked read followed it and failed, because the system had not settled yet.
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

/** A synthetic write of the `--initial` value, which precedes all operations. */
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

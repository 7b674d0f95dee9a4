import type { HistoryReport } from "./check-history.ts";
import type { Data, RecordedOperation } from "./formats/recorded-history.ts";
import { type Judging, prepare, searchProblemOf } from "./judge-object.ts";
import { createDepthFirstSearch } from "./model-search/depth-first-search.ts";

/** The search budget for a drawing. It is small because the order found is only an illustration. */
const STEPS_MAX = 300_000;

/** A timeline for the HTML report, with one bar for each operation on an object or for each transaction. */
export interface Drawing {
  /** The key, or null if the history has no keys. */
  readonly title: string | null;
  readonly operations: readonly DrawnOperation[];
  /** The number of operations that are not drawn. */
  readonly hiddenCount: number;
}

export interface DrawnOperation {
  readonly line: number;
  readonly process: string;
  readonly what: string;
  readonly result: "ok" | "fail" | "indeterminate";
  /**
   * The position of the call in the sequence of all calls and returns. `returnAt` is that of the return, or
   * null if there was none.
   */
  readonly callAt: number;
  readonly returnAt: number | null;
  /** The operation's position in a valid linearization, from 1, or null if it has none. */
  readonly place: number | null;
  /** Whether the operation is part of the counterexample. */
  readonly isWrong: boolean;
}

const OBJECTS_MAX = 12;
const OPERATIONS_MAX = 150;
const TEXT_LENGTH_MAX = 60;

/** Draws the objects with violations first, and shows for each the operations around its violation. */
export function drawObjects(
  operations: readonly RecordedOperation[],
  { findings }: Pick<HistoryReport, "findings">,
  judging: Judging,
): Drawing[] {
  const keys = [...new Set([...findings.map(({ key }) => key), ...operations.map(({ key }) => key)])];
  return keys.slice(0, OBJECTS_MAX).map((key) => {
    const own = operations.filter((operation) => operation.key === key);
    const wrong = new Set(
      findings.find((finding) => finding.key === key)?.operations.map(({ line }) => line),
    );
    const order = wrong.size > 0 ? null : findOrder(own, judging);
    const places = new Map(order?.map(({ line }, index) => [line, index + 1]));
    const firstWrong = own.findIndex(({ line }) => wrong.has(line));
    const from = Math.max(0, Math.min(firstWrong - OPERATIONS_MAX / 3, own.length - OPERATIONS_MAX));
    const shown = own.filter(
      ({ line }, index) => wrong.has(line) || (index >= from && index < from + OPERATIONS_MAX),
    );
    return {
      title: key,
      hiddenCount: own.length - shown.length,
      operations: shown.map(({ line, process, f, input, output, result, callAt, returnAt }) => ({
        line,
        process,
        what: textOf(f, input, result === "ok" ? output : null),
        result,
        callAt,
        returnAt: returnAt === Number.POSITIVE_INFINITY ? null : returnAt,
        place: places.get(line) ?? null,
        isWrong: wrong.has(line),
      })),
    };
  });
}

function textOf(f: string, input: Data, output: Data): string {
  const parts = [f, ...(input === null ? [] : [JSON.stringify(input)])];
  if (output !== null && JSON.stringify(output) !== JSON.stringify(input))
    parts.push(`→ ${JSON.stringify(output)}`);
  const text = parts.join(" ");
  return text.length > TEXT_LENGTH_MAX ? `${text.slice(0, TEXT_LENGTH_MAX)}…` : text;
}

/**
 * Searches for a linearization of the operations on one object.
 *
 * @returns null if there is none, or none was found within `STEPS_MAX`
 */
function findOrder(operations: readonly RecordedOperation[], judging: Judging): RecordedOperation[] | null {
  const { model, initial } = judging;
  const prepared = prepare(operations, judging);
  const calls = prepared.map(({ call }) => call);
  const search = createDepthFirstSearch(searchProblemOf(prepared, model.start(initial, calls)));
  if (search.advance(STEPS_MAX)?.kind !== "linearizable") return null;
  return search.order().map((index) => (prepared[index] as (typeof prepared)[number]).recorded);
}

import { z } from "zod";
import { findingsOf } from "../../plan/load/load-issues.ts";
import { pathText } from "../../plan/load/load-problem.ts";
import { didYouMean } from "../../text/suggest.ts";
import { excerpt, HistoryProblem } from "./history-problem.ts";
import type { Data, RecordedOperation } from "./recorded-history.ts";
import type { Piece } from "./split-lines.ts";
import { memoized } from "../../kernel/collections.ts";

/**
 * Our own history format: JSON Lines with one operation per line, in any order. Call and return times are in
 * microseconds, and the return is `null` if there was none. An optional header line may declare the clock
 * skew.
 */

export const HISTORY_FORMAT = "cache-sim/history";
export const HISTORY_VERSION = 1;

const headerSchema = z.strictObject({
  format: z.literal(HISTORY_FORMAT),
  version: z.literal(HISTORY_VERSION),
  clockSkewMs: z.number().nonnegative().optional(),
});

const timeUs = z.number().nonnegative();

const operationSchema = z.strictObject({
  process: z.union([z.string(), z.number().int()]),
  f: z.string().min(1),
  key: z.union([z.string(), z.number()]).nullable().optional(),
  input: z.unknown().optional(),
  output: z.unknown().optional(),
  isAbsent: z.boolean().optional(),
  result: z.enum(["ok", "fail", "indeterminate"]),
  callUs: timeUs,
  returnUs: timeUs.nullable(),
  ttlMs: z.number().nonnegative().optional(),
});

const FIELDS = Object.keys(operationSchema.shape);

export type JsonOperation = z.input<typeof operationSchema>;

/** An operation of a history, or the contents of its header. */
export type HistoryItem = RecordedOperation | { readonly clockSkewMs: number };

/** Yields the operations in file order, with `callAt` and `returnAt` not yet assigned. */
export async function* jsonlItems(lines: AsyncIterable<Piece>): AsyncGenerator<HistoryItem> {
  /** Interns strings, so that repeated process and function names share memory. */
  const texts = new Map<string, string>();
  const same = (text: string): string => memoized(texts, text, () => text);
  let isFirst = true;
  for await (const piece of lines) {
    const value = parseLine(piece);
    if (isFirst && typeof value === "object" && value !== null && "format" in value) {
      const { clockSkewMs } = parseAs(headerSchema, value, piece.line);
      if (clockSkewMs !== undefined) yield { clockSkewMs };
    } else {
      const operation = readOperation(parseAs(operationSchema, value, piece.line), piece.line);
      yield { ...operation, process: same(operation.process), f: same(operation.f) };
    }
    isFirst = false;
  }
}

/**
 * Creates a check that each process has only one operation in progress, not counting indeterminate ones. Pass
 * it the operations of each process in call order.
 */
export function createOverlapCheck(): (operation: RecordedOperation) => void {
  const lastOf = new Map<string, RecordedOperation>();
  return (operation) => {
    const { process, f, callUs = 0, line } = operation;
    const last = lastOf.get(process);
    if (last !== undefined && callUs < (last.callUs ?? 0)) {
      throw new HistoryProblem(
        line,
        `process ${process} calls ${f} at ${callUs}, before its ${last.f} of line ${last.line}: in a history of this ` +
          "size the operations of each process must be in the order of their calls, so sort them",
      );
    }
    if (last !== undefined && last.result !== "indeterminate" && callUs < (last.returnUs ?? 0)) {
      throw new HistoryProblem(
        line,
        `process ${process} calls ${f} at ${callUs}, but its ${last.f} of line ${last.line} returns at ${last.returnUs}`,
      );
    }
    lastOf.set(process, operation);
  };
}

function readOperation(given: z.infer<typeof operationSchema>, line: number): RecordedOperation {
  const { process, f, key, input, output, isAbsent, result, callUs, returnUs, ttlMs } = given;
  if (returnUs !== null && returnUs < callUs) {
    throw new HistoryProblem(line, `returns at ${returnUs}, before its call at ${callUs}`);
  }
  if (returnUs === null && result !== "indeterminate") {
    throw new HistoryProblem(line, `"result": ${excerpt(result)} needs a return: returnUs is null`);
  }
  return {
    line,
    process: String(process),
    f,
    key: key === undefined || key === null ? null : String(key),
    input: toData(input, line),
    output: result === "ok" ? toData(output, line) : null,
    result,
    // Positions are assigned later, when all timestamps are known.
    callAt: 0,
    returnAt: 0,
    callUs,
    returnUs: returnUs ?? Number.POSITIVE_INFINITY,
    ...(isAbsent === true && { isAbsent }),
    ...(ttlMs !== undefined && { ttlMs }),
  };
}

const dataSchema: z.ZodType<Data> = z.lazy(() =>
  z.union([
    z.null(),
    z.boolean(),
    z.number(),
    z.string(),
    z.array(dataSchema),
    z.record(z.string(), dataSchema),
  ]),
);

function toData(value: unknown, line: number): Data {
  if (value === undefined || value === null) return null;
  if (typeof value === "string" || typeof value === "number" || typeof value === "boolean") return value;
  return parseAs(dataSchema, value, line);
}

/** Rejects integers that JSON.parse would round, because two different values could then compare as equal. */
function rejectUnsafeIntegers({ text, line }: Piece): void {
  if (!/\d{16}/.test(text)) return;
  const numbers = text.replaceAll(/"(?:[^"\\]|\\.)*"/g, '""').match(/-?\d[\d.eE+-]*/g) ?? [];
  const inexact = numbers.find((number) => /^-?\d+$/.test(number) && !Number.isSafeInteger(Number(number)));
  if (inexact !== undefined) {
    throw new HistoryProblem(line, `${inexact} is outside the safe integer range: write it as a string`);
  }
}

function parseLine(piece: Piece): unknown {
  const { text, line, isUnended } = piece;
  rejectUnsafeIntegers(piece);
  try {
    return JSON.parse(text) as unknown;
  } catch (error) {
    const why = isUnended ? "cut off" : "not valid JSON";
    throw new HistoryProblem(line, `${why}: ${excerpt(text)} (${(error as SyntaxError).message})`);
  }
}

function parseAs<T>(schema: z.ZodType<T>, value: unknown, line: number): T {
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  const { issues } = parsed.error;
  // Report an unknown field first, because it may be a misspelling of a missing one.
  const issue = issues.find(({ code }) => code === "unrecognized_keys") ?? issues[0];
  if (issue?.code === "unrecognized_keys") {
    const [name = ""] = issue.keys;
    // Unknown fields are rejected, because ignoring a misspelled field could change the verdict.
    const expected = `expected ${FIELDS.join(", ")} and nothing else${didYouMean(name, FIELDS)}`;
    throw new HistoryProblem(line, `unrecognized key ${excerpt(name)}: ${expected}`);
  }
  const [finding] = issue === undefined ? [] : findingsOf(schema, value, [issue]);
  const place = finding === undefined || finding.path.length === 0 ? "" : `${pathText(finding.path)}: `;
  throw new HistoryProblem(line, `${place}${finding?.message ?? "not an operation"}`);
}

import type { HistoryEvent } from "./history-event.ts";
import { HISTORY_FORMAT, HISTORY_VERSION, type JsonOperation } from "./jsonl-history.ts";
import { lineUpEvents } from "./line-up-events.ts";
import type { Data, RecordedHistory } from "./recorded-history.ts";

/** An output format for histories. */
export interface HistoryWriter {
  readonly name: "jsonl" | "edn" | "jepsen";
  /** Yields the lines of the file, including line endings. */
  readonly write: (history: RecordedHistory) => Iterable<string>;
}

export const historyWriters: readonly HistoryWriter[] = [
  { name: "jsonl", write: jsonlLines },
  { name: "edn", write: ednLines },
  { name: "jepsen", write: jepsenLogLines },
];

/** Writes our own lossless format. An operation without timestamps uses its positions as timestamps. */
function* jsonlLines({ operations, clockSkewMs }: RecordedHistory): Generator<string> {
  const header = { format: HISTORY_FORMAT, version: HISTORY_VERSION, clockSkewMs };
  yield `${JSON.stringify(header)}\n`;
  for (const operation of operations) {
    const { process, f, key, input, output, isAbsent, result, callAt, returnAt, callUs, returnUs, ttlMs } =
      operation;
    const endUs = callUs === undefined ? returnAt : (returnUs ?? Number.POSITIVE_INFINITY);
    const line: JsonOperation = {
      process,
      f,
      key,
      input,
      output,
      isAbsent,
      result,
      callUs: callUs ?? callAt,
      returnUs: endUs === Number.POSITIVE_INFINITY ? null : endUs,
      ttlMs,
    };
    yield `${JSON.stringify(line)}\n`;
  }
}

/**
 * Writes Jepsen's EDN format, which Knossos reads. Keyed values become [key value] pairs, and times are in
 * nanoseconds. `:ttl-ms` and `:found false` are our own fields, which other tools ignore.
 */
function* ednLines(history: RecordedHistory): Generator<string> {
  let index = 0;
  for (const event of lineUpEvents(history)) {
    const { process, type, f, timeUs, ttlMs, isAbsent } = event;
    const fields = [
      `:process ${process}`,
      `:type :${type}`,
      `:f :${f}`,
      `:value ${valueText(event)}`,
      ...(timeUs === undefined ? [] : [`:time ${ednText(Math.round(timeUs * 1000))}`]),
      `:index ${index++}`,
      ...(ttlMs === undefined ? [] : [`:ttl-ms ${ednText(ttlMs)}`]),
      ...(isAbsent === true ? [":found false"] : []),
    ];
    yield `{${fields.join(", ")}}\n`;
  }
}

/** Writes Jepsen's log format, which has neither timestamps nor TTLs. */
function* jepsenLogLines(history: RecordedHistory): Generator<string> {
  for (const event of lineUpEvents(history)) {
    const { process, type, f } = event;
    yield `INFO  jepsen.util - ${process}\t:${type}\t:${f}\t${valueText(event)}\n`;
  }
}

function valueText({ key, value }: HistoryEvent): string {
  return ednText(key === null ? value : [key, value]);
}

function ednText(value: Data): string {
  if (value === null) return "nil";
  if (typeof value === "number") return numberText(value);
  if (typeof value !== "object") return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(ednText).join(" ")}]`;
  const entries = Object.entries(value).map(([name, part]) => `${JSON.stringify(name)} ${ednText(part)}`);
  return `{${entries.join(", ")}}`;
}

/**
 * Appends ".0" to an integer beyond 2^53, so that it is read back as a double and not as an exact integer.
 */
function numberText(value: number): string {
  const text = String(value);
  return Number.isSafeInteger(value) || !/^-?\d+$/.test(text) ? text : `${text}.0`;
}

import type { Data, RecordedOperation } from "../formats/recorded-history.ts";

/** An operation as a model sees it. Equal calls are interchangeable. */
export interface Call {
  readonly f: string;
  readonly input: Data;
  /** The returned value, which is null unless `isAnswered`. */
  readonly output: Data;
  /** False for an indeterminate operation, which is legal with any output. */
  readonly isAnswered: boolean;
}

export function callOf({ input, output, result }: RecordedOperation, f: string): Call {
  return { f, input, output, isAnswered: result === "ok" };
}

/** Serializes a value as JSON with sorted keys, so that equal values have equal text. */
export function canonicalText(value: Data): string {
  if (value === null || typeof value !== "object") return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(canonicalText).join(",")}]`;
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${entries.map(([name, part]) => `${JSON.stringify(name)}:${canonicalText(part)}`).join(",")}}`;
}

import { excerpt, HistoryProblem } from "./history-problem.ts";
import type { Data } from "./recorded-history.ts";

/** The prefix that marks a string as the digits of an integer that JSON.parse would round. */
const MARK = "\u0000";

/**
 * Matches integers of 16 or more digits. Strings are matched too, so that digits inside them can be skipped.
 */
const TEXTS_AND_LONG = /"(?:[^"\\]|\\.)*"|(?<![\d.])-?\d{16,}(?![\d.eE])/g;

/** A JSON object that was parsed without rounding large integers. */
export interface ExactFields {
  readonly names: readonly string[];
  has(name: string): boolean;
  /**
   * Returns null for a missing field. An integer beyond 2^53 becomes a string with the suffix "N" (see
   * exact-number.ts).
   */
  value(name: string): Data;
  /** Like `value`, but large integers become strings of digits without a suffix. */
  exact(name: string): Data;
  /** Returns a numeric field as text, or "" if the field is missing. */
  digits(name: string): string;
}

/**
 * @param nameOf normalizes field names that have several spellings
 * @throws HistoryProblem if the text is not a JSON object
 */
export function parseExactJson(text: string, line: number, nameOf = (name: string) => name): ExactFields {
  let hasLong = false;
  const marked = (found: string): string => {
    if (found.startsWith('"') || Number.isSafeInteger(Number(found))) return found;
    hasLong = true;
    return `"\\u0000${found}"`;
  };
  const exact = /\d{16}/.test(text) ? text.replace(TEXTS_AND_LONG, marked) : text;
  let parsed: unknown;
  try {
    parsed = JSON.parse(exact);
  } catch (error) {
    throw new HistoryProblem(line, `not valid JSON: ${excerpt(text)} (${(error as SyntaxError).message})`);
  }
  if (typeof parsed !== "object" || parsed === null || Array.isArray(parsed)) {
    throw new HistoryProblem(line, `expected an object with the fields of an event, got ${excerpt(text)}`);
  }
  const record = parsed as Readonly<Record<string, Data>>;
  const written = Object.keys(record);
  const names = written.map(nameOf);
  // If two fields have the same normalized name, the last one wins, as with duplicate keys in JSON.
  const valueOf = (name: string): Data | undefined => {
    const place = names.lastIndexOf(name);
    return place === -1 ? undefined : record[written[place] as string];
  };
  return {
    names,
    has: (name) => (valueOf(name) ?? null) !== null,
    value(name) {
      const value = valueOf(name) ?? null;
      return hasLong ? unmarked(value, "N") : value;
    },
    exact: (name) => unmarked(valueOf(name) ?? null, ""),
    digits(name) {
      const value = valueOf(name) ?? "";
      return (typeof value === "string" ? value : JSON.stringify(value)).replace(MARK, "");
    },
  };
}

function unmarked(value: Data, suffix: string): Data {
  if (typeof value === "string") return value.startsWith(MARK) ? value.slice(1) + suffix : value;
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map((part) => unmarked(part, suffix));
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, unmarked(part, suffix)]));
}

import { excerpt, HistoryProblem } from "./history-problem.ts";
import type { Data } from "./recorded-history.ts";

/** Stands before the digits of a whole number that JSON.parse would round. */
const MARK = "\u0000";

/** Texts, which are passed over, and whole numbers with more digits than are exact. */
const TEXTS_AND_LONG = /"(?:[^"\\]|\\.)*"|(?<![\d.])-?\d{16,}(?![\d.eE])/g;

/** One JSON object, in which no whole number was rounded. */
export interface ExactFields {
  readonly names: readonly string[];
  has(name: string): boolean;
  /** Null for a name that it does not have. A whole number beyond 2^53 is a text, as exact-number.ts has it. */
  value(name: string): Data;
  /** The same with such numbers as their digits alone. */
  exact(name: string): Data;
  /** A number as it is written; empty for a name that it does not have. */
  digits(name: string): string;
}

/**
 * @param nameOf how fields are called that are written in several ways
 * @throws HistoryProblem when it is no JSON object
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
  // Of two names that mean the same the last one counts, as of two that are the same.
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

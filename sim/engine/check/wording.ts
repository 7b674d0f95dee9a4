import type { Operation } from "../contract/history.ts";
import { instant, time } from "../text/time-text.ts";
import type { RegisterOperation } from "./register/register-operation.ts";

const QUOTED_LENGTH_MAX = 40;

/** Quotes a key or a value for a message, and truncates it if it is long. */
export function quoted(value: string): string {
  // Convert other values to JSON, because a buggy system may return something other than a string.
  const text = typeof value === "string" ? value : (JSON.stringify(value) as string | undefined);
  if (text === undefined) return "undefined";
  if (text.length <= QUOTED_LENGTH_MAX) return JSON.stringify(text);
  return `${JSON.stringify(text.slice(0, QUOTED_LENGTH_MAX))}... (${text.length} characters)`;
}

/** The short name of an operation as its client requested it, such as "set c1#2". */
export function named({ kind, id, f, asked }: RegisterOperation): string {
  return `${f ?? asked?.kind ?? kind} ${id}`;
}

/** Names an operation with its machine and times, such as "get c1#2 on n3 (10.000 to 12.500 ms)". */
export function placed(operation: Operation): string {
  const { callUs, returnUs, machine } = operation;
  const when =
    returnUs === Number.POSITIVE_INFINITY
      ? `${time(callUs)}, still open`
      : `${instant(callUs)} to ${time(returnUs)}`;
  return `${named(operation)} on ${machine} (${when})`;
}

/** Formats a count with a singular or plural noun: "1 operation", "2 operations". */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

/** Joins items as in "n1, n2 and n3". */
export function listed(items: readonly string[]): string {
  if (items.length <= 1) return items.join("");
  return `${items.slice(0, -1).join(", ")} and ${items.at(-1)}`;
}

/** Joins the first names with commas, and counts the others. */
export function shortList(names: readonly string[], countMax = 8, separator = ", "): string {
  const rest = names.length - countMax;
  return names.slice(0, countMax).join(separator) + (rest > 0 ? ` and ${rest} more` : "");
}

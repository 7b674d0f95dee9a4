import type { Operation } from "../contract/history.ts";
import { instant, time } from "../text/time-text.ts";
import type { RegisterOperation } from "./register/register-operation.ts";

/** How the checks name times, values and operations in their sentences. */

const QUOTED_LENGTH_MAX = 40;

/** A key or a value in quotes, cut when it is long. */
export function quoted(value: string): string {
  // What a defective system returns may be anything.
  const text = typeof value === "string" ? value : (JSON.stringify(value) as string | undefined);
  if (text === undefined) return "undefined";
  if (text.length <= QUOTED_LENGTH_MAX) return JSON.stringify(text);
  return `${JSON.stringify(text.slice(0, QUOTED_LENGTH_MAX))}... (${text.length} characters)`;
}

/** "set c1#2", the short name of an operation, by what its client asked for. */
export function named({ kind, id, f, asked }: RegisterOperation): string {
  return `${f ?? asked?.kind ?? kind} ${id}`;
}

/** "get c1#2 on n3 (10.000 to 12.500 ms)". */
export function placed(operation: Operation): string {
  const { callUs, returnUs, machine } = operation;
  const when =
    returnUs === Number.POSITIVE_INFINITY
      ? `${time(callUs)}, still open`
      : `${instant(callUs)} to ${time(returnUs)}`;
  return `${named(operation)} on ${machine} (${when})`;
}

/** "1 operation", "2 operations". */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

/** "n1, n2 and n3". */
export function listed(items: readonly string[]): string {
  if (items.length <= 1) return items.join("");
  return `${items.slice(0, -1).join(", ")} and ${items.at(-1)}`;
}

/** Applies edits to source text without changing any line numbers. */
import { createLocator, type Position } from "../files/syntax.ts";

export type Edit = readonly [start: number, end: number, text: string];

export interface Edited {
  readonly code: string;
  /**
   * Three numbers for each edit that lengthened a line: the line, the original column, and the number of
   * characters added.
   */
  readonly shifts: readonly number[];
}

/** @param edits must not overlap, nor add line breaks. A shorter replacement is padded with spaces. */
export function applyEdits(text: string, edits: readonly Edit[]): Edited {
  const locate = createLocator(text);
  const parts: string[] = [];
  const shifts: number[] = [];
  let done = 0;
  for (const [start, end, replacement] of edits.toSorted((a, b) => a[0] - b[0] || a[1] - b[1])) {
    const [first = "", ...others] = text.slice(start, end).split("\n");
    parts.push(text.slice(done, start), replacement.padEnd(first.length));
    for (const line of others) parts.push("\n", " ".repeat(line.length));
    if (replacement.length > first.length) shifts.push(...locate(start), replacement.length - first.length);
    done = end;
  }
  parts.push(text.slice(done));
  return { code: parts.join(""), shifts };
}

export function originalColumn(shifts: Edited["shifts"], [line, edited]: Position): number {
  let column = edited;
  for (let index = 0; index < shifts.length && (shifts[index] as number) <= line; index += 3) {
    const start = shifts[index + 1] as number;
    if (shifts[index] === line && start < column)
      column = Math.max(start, column - (shifts[index + 2] as number));
  }
  return column;
}

export function editedColumn(shifts: Edited["shifts"], [line, original]: Position): number {
  let column = original;
  for (let index = 0; index < shifts.length && (shifts[index] as number) <= line; index += 3) {
    if (shifts[index] === line && (shifts[index + 1] as number) < original)
      column += shifts[index + 2] as number;
  }
  return column;
}

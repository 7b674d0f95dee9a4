/** By default, a command answers on one screen. `--full` lifts the limit. */
import { stripVTControlCharacters } from "node:util";
import type { Page } from "./page.ts";
import { count } from "./units.ts";
import { visible } from "./visible.ts";
import { hanging, INDENT, wrap } from "./wrap.ts";

export const SCREEN = { lineCount: 40, width: 100 };

/** A part of the output. Its head is always printed, and its last items may be cut. */
export interface Section {
  readonly head: readonly string[];
  /** Each item is one or more lines, which are kept or cut together. */
  readonly items: readonly (readonly string[])[];
  /** The section's share of the screen, relative to the other sections. */
  readonly weight: number;
  /** What the items are, in the plural, for the line that counts those that were cut. */
  readonly noun: string;
}

export function section(head: Section["head"], items: Section["items"] = [], weight = 1, noun = ""): Section {
  return { head, items, weight, noun };
}

/** A section that may be cut after any line but its first `headCount`. */
export function cuttable(lines: readonly string[], headCount: number, weight: number): Section {
  const items = lines.slice(headCount).map((line) => [line]);
  return section(lines.slice(0, headCount), items, weight, "lines");
}

/**
 * Renders all of the sections with `--full`, and otherwise as much as fits the page's width and
 * `lineCountMax`.
 */
export function screenLines(sections: readonly Section[], lineCountMax: number, page: Page): string[] {
  if (page.isBrief !== true) return sections.flatMap(({ head, items }) => [...head, ...items.flat()]);
  const fold = (lines: readonly string[]): string[] => lines.flatMap((line) => folded(line, page));
  const narrow = sections.map((each) => ({ ...each, head: fold(each.head), items: each.items.map(fold) }));
  return fitted(narrow, lineCountMax, page);
}

/** Wraps a line that is too wide, unless it has a command, which must stay whole to be copied. */
function folded(line: string, { width }: Page): string[] {
  if (stripVTControlCharacters(line).length <= width || line.includes("npx cache-sim ")) return [line];
  const text = line.trimStart();
  const indent = line.slice(0, line.length - text.length);
  const [first = "", ...others] = wrap(text, width - indent.length - INDENT.length);
  return hanging(indent, [first, ...others.map((each) => INDENT + each)]);
}

/** The last lines of a command: a sentence that says what to do next, and the command that does it. */
export function nextLines(text: string, command: string, { width, style }: Page): string[] {
  return [...wrap(visible(text), width), INDENT + style.command(command)];
}

/**
 * To fit `lineCountMax`, drops the last items of the sections that are longest for their weight, and says so.
 */
export function fitted(sections: readonly Section[], lineCountMax: number, { style }: Page): string[] {
  // No section can keep more items than the screen has lines, so a list of thousands costs no time.
  const kept = sections.map(({ items }) => items.slice(0, Math.max(0, lineCountMax)));
  const lines = (): string[] =>
    sections.flatMap(({ head, items, noun }, index) => {
      const own = kept[index] ?? [];
      const cutCount = items.length - own.length;
      // A note about one line would be as long as that line.
      if (cutCount === 0 || (cutCount === 1 && items.at(-1)?.length === 1)) return [...head, ...items.flat()];
      const more = own.length === 0 && noun !== "lines" ? "" : " more";
      const what = `${count(cutCount)}${more} ${cutCount === 1 ? noun.replace(/s\b/, "") : noun}`.trim();
      return [...head, ...own.flat(), style.faint(`  (--full shows ${what})`)];
    });
  while (lines().length > lineCountMax) {
    const lengths = sections.map(({ weight }, index) => (kept[index] ?? []).flat().length / weight);
    if (kept[lengths.lastIndexOf(Math.max(...lengths))]?.pop() === undefined) break;
  }
  return lines();
}

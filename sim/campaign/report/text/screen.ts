/** By default, a command answers on one screen. `--full` lifts the limit. */
import type { Page } from "./page.ts";
import { count } from "./units.ts";

export const SCREEN = { lineCount: 40, width: 100 };

/** A part of the output. Its head is always printed, and its last items may be cut. */
export interface Section {
  readonly head: readonly string[];
  /** Each item is one or more lines, which are kept or cut together. */
  readonly items: readonly (readonly string[])[];
  /** The section's share of the screen, relative to the other sections. */
  readonly weight: number;
}

export function section(head: Section["head"], items: Section["items"] = [], weight = 1): Section {
  return { head, items, weight };
}

/** To fit `lineCountMax`, drops the last items of the sections that are longest for their weight, and says so. */
export function fitted(sections: readonly Section[], lineCountMax: number, { style }: Page): string[] {
  // No section can keep more items than the screen has lines, so a list of thousands costs no time.
  const kept = sections.map(({ items }) => items.slice(0, Math.max(0, lineCountMax)));
  const lines = (): string[] =>
    sections.flatMap(({ head, items }, index) => {
      const own = kept[index] ?? [];
      const cutCount = items.length - own.length;
      const note = cutCount === 0 ? [] : [style.faint(`  (${count(cutCount)} more with --full)`)];
      return [...head, ...own.flat(), ...note];
    });
  while (lines().length > lineCountMax) {
    const lengths = sections.map(({ weight }, index) => (kept[index] ?? []).flat().length / weight);
    if (kept[lengths.lastIndexOf(Math.max(...lengths))]?.pop() === undefined) break;
  }
  return lines();
}

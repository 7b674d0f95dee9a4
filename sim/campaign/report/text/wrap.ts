import type { Page } from "./page.ts";
import { visible } from "./visible.ts";

/**
 * Breaks text between words into lines of at most `width`; a longer word stays whole, so that it can be copied. A number
 * keeps its unit.
 */
export function wrap(text: string, width: number): string[] {
  return wrapPhrases(text.split(/ (?!(?:ms|s|%)(?!\w))/), width);
}

/** Breaks a list between its items, which are separated by commas. */
export function wrapList(items: readonly string[], width: number): string[] {
  const phrases = items.map((item, index) => (index < items.length - 1 ? `${item},` : item));
  return wrapPhrases(phrases, width);
}

/** Puts phrases, none of which is broken, into lines of at most `width`, with a space between two of a line. */
export function wrapPhrases(phrases: readonly string[], width: number): string[] {
  const lines: string[] = [];
  let line = "";
  for (const phrase of phrases) {
    if (line !== "" && line.length + 1 + phrase.length > width) {
      lines.push(line);
      line = phrase;
    } else {
      line = line === "" ? phrase : `${line} ${phrase}`;
    }
  }
  return line === "" ? lines : [...lines, line];
}

/** The same text, every line moved to the right. */
export function indented(lines: readonly string[], indent: string): string[] {
  return lines.map((line) => (line === "" ? "" : indent + line));
}

export const INDENT = "  ";

/** The room that is left for indented lines. */
export function innerPage(page: Page): Page {
  return { ...page, width: page.width - INDENT.length };
}

/** Text that is safe to print, wrapped and indented. */
export function paragraph(text: string, { width }: Page): string[] {
  return indented(wrap(visible(text), width - INDENT.length), INDENT);
}

/** The same as an item of a list. */
export function bulleted(text: string, page: Page): string[] {
  return indented(hanging("- ", wrap(visible(text), page.width - 2 * INDENT.length)), INDENT);
}

/** The first line behind a head, and the others below that line. */
export function hanging(
  head: string,
  [first = "", ...others]: readonly string[],
  set = (text: string) => text,
): string[] {
  return [set(head) + first, ...indented(others, " ".repeat(head.length))];
}

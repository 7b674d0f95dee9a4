/**
 * Prints the notes on what can and cannot be tested in a user's service. A service may have more than fit on
 * a screen.
 */
import type { Page } from "../campaign/report/text/page.ts";
import { SCREEN } from "../campaign/report/text/screen.ts";
import { counted } from "../campaign/report/text/units.ts";
import { visible } from "../campaign/report/text/visible.ts";
import { bulleted, wrap } from "../campaign/report/text/wrap.ts";
import { outputText } from "../engine/files/output.ts";

/**
 * The notes of the current command. `held` has those that wait for its end, and is null if all are printed at
 * once.
 */
const notes = { seen: new Set<string>(), held: null as string[] | null };
/** The machine file at the start of a note. Every note of a command names the same one. */
const FILE = /^.+?\.[cm]?[jt]s(?:#|: )/;

/** @param isBrief whether the command answers on one screen. It then prints only its first note at once */
export function beginNotes(isBrief: boolean): void {
  notes.seen.clear();
  notes.held = isBrief ? [] : null;
}

/** Prints a note once per command, however often its system is loaded. */
export function printNote(stream: NodeJS.WritableStream, note: string): void {
  if (notes.seen.has(note)) return;
  if (notes.held === null) stream.write(`${visible(note)}\n`);
  else if (notes.seen.size === 0)
    stream.write(`${wrap(visible(outputText(note)), SCREEN.width).join("\n")}\n`);
  else notes.held.push(note);
  notes.seen.add(note);
}

/** Removes and returns the notes that have not been printed. */
export const takeHeldNotes = (): string[] => notes.held?.splice(0) ?? [];

/** Renders the held notes that fit into `lineCountMax` lines, and counts the others. */
export function heldNoteLines(lineCountMax: number, page: Page): string[] {
  const items = takeHeldNotes().map((note) => bulleted(outputText(note).replace(FILE, ""), page));
  let roomLeft = lineCountMax - 2;
  const shown = items.filter(({ length }) => (roomLeft -= length) >= 0);
  const rest = items.length - shown.length;
  const more = `--full shows ${counted(rest, shown.length > 0 ? "more note" : "note")} on the limits of this test.`;
  return [
    ...(shown.length === 0 ? [] : ["Notes on the limits of this test:", ...shown.flat()]),
    ...(rest === 0 ? [] : wrap(more, page.width)),
  ];
}

import { afterEach, expect, test } from "vitest";
import { plainPage } from "../../sim/campaign/report/text/page.ts";
import { beginNotes, heldNoteLines, printNote } from "../../sim/cli/notes.ts";

const NOTES = [
  "a.sim.ts: 2 of 3 operations succeed",
  "a.sim.ts: one",
  "a.sim.ts: two",
  "a.sim.ts: races: three",
];

function printedAtOnce(isBrief: boolean): string[] {
  const lines: string[] = [];
  const stream = { write: (text: string) => lines.push(text.trimEnd()) } as unknown as NodeJS.WritableStream;
  beginNotes(isBrief);
  for (const note of [...NOTES, ...NOTES]) printNote(stream, note);
  return lines;
}

afterEach(() => beginNotes(false));

test("with --full, each note on a service is printed once, at once", () => {
  expect(printedAtOnce(false)).toEqual(NOTES);
  expect(heldNoteLines(40, plainPage)).toEqual([]);
});

test.each([
  [9, ["Notes on the limits of this test:", "  - one", "  - two", "  - races: three"]],
  [
    3,
    ["Notes on the limits of this test:", "  - one", "--full shows 2 more notes on the limits of this test."],
  ],
  [0, ["--full shows 3 notes on the limits of this test."]],
])("by default, the notes after the first get the %i lines that are left, or are counted", (room, lines) => {
  expect(printedAtOnce(true)).toEqual([NOTES[0]]);
  expect(heldNoteLines(room, plainPage)).toEqual(lines);
});

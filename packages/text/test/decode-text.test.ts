import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { createTextReader, decodeStream, decodeText } from "@phyxius/text";

const TEXT = 'name: "müsli 😀"\nstory: Ключ, 鍵\n\nlast';

type Encoding = "UTF-8" | "UTF-16LE" | "UTF-16BE";

function encoded(text: string, encoding: Encoding): Buffer {
  if (encoding === "UTF-8") return Buffer.from(text, "utf8");
  const bytes = Buffer.from(text, "utf16le");
  return encoding === "UTF-16LE" ? bytes : bytes.swap16();
}

function problemOf(bytes: Uint8Array): string {
  try {
    return `read: ${decodeText(bytes)}`;
  } catch (error) {
    const { position, message } = error as { position: { line: number; column: number } | null } & Error;
    return `${position === null ? "" : `${position.line}:${position.column} `}${message}`;
  }
}

describe("text decoding", () => {
  test.each(["UTF-8", "UTF-16LE", "UTF-16BE"] as const)(
    "decodes %s with or without a BOM, and normalizes all line endings",
    (encoding) => {
      for (const mark of ["", "\uFEFF"]) {
        for (const lineEnd of ["\n", "\r\n", "\r"]) {
          const bytes = encoded(mark + TEXT.replaceAll("\n", lineEnd), encoding);
          expect(decodeText(bytes)).toBe(TEXT);
        }
      }
    },
  );

  test("gives the same text for any split of the input into chunks", () => {
    const long = `${TEXT}\n`.repeat(40);
    fc.assert(
      fc.property(
        fc.constantFrom<Encoding>("UTF-8", "UTF-16LE", "UTF-16BE"),
        fc.constantFrom("\n", "\r\n", "\r"),
        fc.array(fc.integer({ min: 1, max: 1500 }), { minLength: 1 }),
        (encoding, lineEnd, sizes) => {
          const bytes = encoded(long.replaceAll("\n", lineEnd), encoding);
          const reader = createTextReader();
          let text = "";
          for (let at = 0, turn = 0; at < bytes.length; turn++) {
            const size = sizes[turn % sizes.length] as number;
            text += reader.push(bytes.subarray(at, at + size));
            at += size;
          }
          expect(text + reader.end()).toBe(long);
        },
      ),
      { seed: 1, numRuns: 60 },
    );
  });

  test("strips a BOM at the start of any line, and keeps one inside a line", () => {
    expect(decodeText(Buffer.from("\uFEFF\uFEFFa\uFEFFb\n\uFEFFc"))).toBe("a\uFEFFb\nc");
  });

  test("decodes empty input to empty text", async () => {
    expect(decodeText(new Uint8Array())).toBe("");
    const pieces: string[] = [];
    for await (const piece of decodeStream([])) pieces.push(piece);
    expect(pieces).toEqual([]);
  });

  test.each([
    [
      "another encoding",
      Buffer.from("a: 1\r\nb: für\r\n", "latin1"),
      '2:5 not UTF-8 text (byte FC, which is "ü" in Windows-1252): save the file as UTF-8',
    ],
    ["another encoding, without a usual letter", Buffer.from([0x61, 0x92]), "1:2 not UTF-8 text (byte 92): "],
    [
      "another encoding after a U+FFFD",
      Buffer.from([0xef, 0xbf, 0xbd, 0x61, 0xef, 0x61]),
      "1:3 not UTF-8 text (byte EF",
    ],
    ["UTF-32", Uint8Array.of(0xff, 0xfe, 0, 0, 0x61, 0, 0, 0), "UTF-32 text: save the file as UTF-8"],
    ["half a character", Buffer.from("ü").subarray(0, 1), "1:1 not UTF-8 text (byte C3"],
    ["half a character of UTF-16", encoded("name", "UTF-16LE").subarray(0, 7), "1:1 damaged UTF-16 text"],
    ["a zero byte", Buffer.from("a: 1\nb: \0\n"), "2:4 a zero byte: the file is binary or damaged"],
    [
      "what PowerShell added",
      Buffer.concat([Buffer.from("a: 1\n".repeat(99)), encoded("b: 2\r\n", "UTF-16LE")]),
      "100:2 a zero byte: the file is binary or damaged, or a program added UTF-16 text to it",
    ],
    ["a spreadsheet", Buffer.from("PK\x03\x04\x14\0"), "a ZIP file, as those of Excel are"],
    ["gzip", Uint8Array.of(0x1f, 0x8b, 8), "packed by gzip: unpack it first"],
  ])("rejects input with %s, giving the position and a fix", (_, bytes, problem) => {
    expect(problemOf(bytes).slice(0, problem.length)).toBe(problem);
  });

  test("reports the line and column of an invalid byte in a later chunk", () => {
    const reader = createTextReader();
    reader.push(Buffer.from(`${"line\n".repeat(300)}abc\xc3`, "latin1"));
    expect(() => reader.push(Buffer.from("\xa4d\xfc", "latin1"))).toThrow(
      expect.objectContaining({ position: { line: 301, column: 6 } }),
    );
  });
});

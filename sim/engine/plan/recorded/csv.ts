/** A record of a CSV file, with the number of the line in which it begins, from 1. */
export interface CsvRecord {
  readonly line: number;
  readonly fields: readonly string[];
  /** What is wrong with the record. Its fields are then meaningless. */
  readonly problem: string | null;
}

export interface CsvReader {
  push(piece: string): CsvRecord[];
  end(): CsvRecord[];
}

/**
 * The maximum length of a record. A longer one probably has an unclosed quote, so the reader skips to the end
 * of the line.
 */
const CHARACTERS_MAX = 65_536;

type State = "start" | "plain" | "quoted" | "closed" | "padded" | "lost";

/**
 * Reads comma-separated values (RFC 4180). Fields in double quotes may contain delimiters, line ends and
 * doubled quotes, and there may be spaces around the quotes. Lines may end in CRLF, LF or CR. Empty lines and
 * a byte order mark are skipped.
 *
 * @param delimiter one character
 */
export function createCsvReader(delimiter = ","): CsvReader {
  let state: State = "start";
  let fields: string[] = [];
  let field = "";
  let size = 0;
  let problem: string | null = null;
  let line = 1;
  let firstLine = 1;
  let isAfterReturn = false;
  let isFirst = true;

  function endField(): void {
    fields.push(field);
    field = "";
    state = "start";
  }

  function endRecord(): CsvRecord[] {
    const isEmpty = state === "start" && fields.length === 0;
    if (state === "quoted") problem ??= "a quote that is not closed";
    endField();
    const record = { line: firstLine, fields: problem === null ? fields : [], problem };
    fields = [];
    problem = null;
    size = 0;
    return isEmpty ? [] : [record];
  }

  function read(character: string): CsvRecord[] {
    const isAfterCr = isAfterReturn;
    isAfterReturn = character === "\r";
    if (character === "\n" && isAfterCr) {
      // This is the LF of a CRLF, and the line end was already handled at the CR.
      if (state === "quoted") field += character;
      return [];
    }
    const isLineEnd = character === "\n" || character === "\r";
    if (isLineEnd) line++;
    if (++size > CHARACTERS_MAX && state !== "lost") {
      problem = `longer than ${CHARACTERS_MAX} characters`;
      state = "lost";
    }
    if (isLineEnd && state !== "quoted") {
      const records = endRecord();
      firstLine = line;
      return records;
    }
    switch (state) {
      case "start":
        if (character === '"') state = "quoted";
        else if (character === delimiter) endField();
        else [field, state] = [character, "plain"];
        break;
      case "plain":
        if (character === delimiter) endField();
        else if (character === '"' && field.trim() === "") [field, state] = ["", "quoted"];
        else field += character;
        break;
      case "quoted":
        if (character === '"') state = "closed";
        else field += character;
        break;
      case "closed":
        if (character === '"') [field, state] = [field + character, "quoted"];
        else if (character === delimiter) endField();
        else if (character === " ") state = "padded";
        else [problem, state] = ["text after a quoted field", "lost"];
        break;
      case "padded":
        if (character === delimiter) endField();
        else if (character !== " ") [problem, state] = ["text after a quoted field", "lost"];
        break;
      case "lost":
    }
    return [];
  }

  return {
    push(piece) {
      const text = isFirst && piece.startsWith("\uFEFF") ? piece.slice(1) : piece;
      if (piece !== "") isFirst = false;
      const records: CsvRecord[] = [];
      for (let at = 0; at < text.length; at++) {
        // Skip to the end of the line if the record is already known to be invalid.
        if (state === "lost") at = lineEndFrom(text, at);
        if (at < text.length) records.push(...read(text[at] as string));
      }
      return records;
    },
    end: () => endRecord(),
  };
}

/** The index of the first line end after some index, or the length of the text if there is none. */
function lineEndFrom(text: string, from: number): number {
  const length = text.slice(from).search(/[\r\n]/);
  return length < 0 ? text.length : from + length;
}

/**
 * Converts the bytes of a file to text, whatever program saved it. The text may be UTF-8 or UTF-16. A
 * byte-order mark distinguishes them, or else zero bytes do. Lines may end in LF, CRLF or CR, and all of them
 * end in LF afterwards. Other encodings are refused, because nothing in a file tells them apart.
 */

/** A position in a text. Both numbers count from 1. */
export interface Position {
  readonly line: number;
  readonly column: number;
}

/** The bytes are not a readable text. The message names the cause and what to do. */
export class TextError extends Error {
  override readonly name = "TextError";
  /** Where the problem is, or null if it concerns the whole file. */
  readonly position: Position | null;

  private readonly withoutContent: string;

  constructor(position: Position | null, message: string, withoutContent = message) {
    super(message);
    this.position = position;
    this.withoutContent = withoutContent;
  }

  /**
   * Formats the error with its position, as in `settings.yaml:2:5: not UTF-8 text`. Unlike `message`, this
   * shows no byte of the file, which may hold secrets.
   */
  describe(file: string): string {
    const place = this.position === null ? "" : `:${this.position.line}:${this.position.column}`;
    return `${file}${place}: ${this.withoutContent}`;
  }
}

/** Reads a text in pieces of any length. */
export interface TextReader {
  /**
   * Decodes the next bytes. The last few may be held back until the next call.
   * @throws TextError
   */
  push(bytes: Uint8Array): string;
  /**
   * Decodes the bytes that were held back.
   * @throws TextError
   */
  end(): string;
}

export type Bytes = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

type Encoding = "utf-8" | "utf-16le" | "utf-16be";

/** How many bytes are examined to detect the encoding. */
const BEGINNING_BYTES = 1024;
const MARK = "\uFEFF";
const SAVE_AGAIN = "save the file as UTF-8";

export function createTextReader(): TextReader {
  let beginning: Uint8Array = new Uint8Array();
  let decoding: { readonly encoding: Encoding; readonly decoder: InstanceType<typeof TextDecoder> } | null =
    null;
  /** A carriage return that ended the previous chunk. It is held back because a line feed may follow. */
  let held: "" | "\r" = "";
  let before: Uint8Array = new Uint8Array();
  let position: Position = { line: 1, column: 1 };

  function read(bytes: Uint8Array, isLast: boolean): string {
    decoding ??= decodingOf(bytes);
    const { encoding, decoder } = decoding;
    let text: string;
    try {
      text = held + decoder.decode(bytes, { stream: !isLast });
    } catch {
      if (encoding !== "utf-8") {
        throw new TextError(position, `damaged UTF-16 text, here or further on: ${SAVE_AGAIN}`);
      }
      const { sound, message } = notUtf8(Buffer.concat([unfinished(before), bytes]));
      throw new TextError(after(position, plainText(held + sound)), message, `not UTF-8 text: ${SAVE_AGAIN}`);
    }
    before = bytes;
    held = !isLast && text.endsWith("\r") ? "\r" : "";
    text = plainText(held === "" ? text : text.slice(0, -1), position.column === 1);
    const zeroAt = text.indexOf("\0");
    if (zeroAt >= 0) throw new TextError(after(position, text.slice(0, zeroAt)), ZERO_BYTE);
    position = after(position, text);
    return text;
  }

  return {
    push(bytes) {
      if (decoding !== null) return read(bytes, false);
      beginning = beginning.length === 0 ? bytes : Buffer.concat([beginning, bytes]);
      return beginning.length < BEGINNING_BYTES ? "" : read(beginning, false);
    },
    end: () => read(decoding === null ? beginning : new Uint8Array(), true),
  };
}

/**
 * The text of a whole file.
 *
 * @throws TextError
 */
export function decodeText(bytes: Uint8Array): string {
  const reader = createTextReader();
  return reader.push(bytes) + reader.end();
}

/**
 * The text of a file as it is read.
 *
 * @throws TextError
 */
export async function* decodeStream(bytes: Bytes): AsyncGenerator<string> {
  const reader = createTextReader();
  for await (const piece of bytes) {
    const text = reader.push(piece);
    if (text !== "") yield text;
  }
  const rest = reader.end();
  if (rest !== "") yield rest;
}

/**
 * Converts all line ends to LF and removes byte-order marks. Programs that join files leave the mark of each
 * file at the beginning of a line.
 */
export function plainText(text: string, isLineStart = true): string {
  const lines = text.includes("\r") ? text.replaceAll(/\r\n?/g, "\n") : text;
  if (!lines.includes(MARK)) return lines;
  return (isLineStart && lines.startsWith(MARK) ? lines.slice(1) : lines).replaceAll(`\n${MARK}`, "\n");
}

export function isGzip(bytes: Uint8Array): boolean {
  return bytes[0] === 0x1f && bytes[1] === 0x8b;
}

const ZERO_BYTE =
  "a zero byte: the file is binary or damaged, or a program added UTF-16 text to it (>> of Windows PowerShell does); " +
  SAVE_AGAIN;

function decodingOf(beginning: Uint8Array) {
  if (isGzip(beginning)) throw new TextError(null, "packed by gzip: unpack it first (gunzip)");
  const [first, second, third, fourth] = beginning;
  if (first === 0x50 && second === 0x4b && third === 3 && fourth === 4) {
    throw new TextError(null, "a ZIP file, as those of Excel are: unpack it, or save the table as CSV UTF-8");
  }
  const start = Buffer.from(beginning.subarray(0, 4)).toString("hex");
  if (start === "fffe0000" || start === "0000feff") throw new TextError(null, `UTF-32 text: ${SAVE_AGAIN}`);
  const encoding = encodingOf(beginning);
  return { encoding, decoder: new TextDecoder(encoding, { fatal: true }) };
}

function encodingOf(beginning: Uint8Array): Encoding {
  const [first, second] = beginning;
  if (first === 0xff && second === 0xfe) return "utf-16le";
  if (first === 0xfe && second === 0xff) return "utf-16be";
  // In UTF-16, half of the bytes of ASCII characters are zero. Other characters have few zero bytes.
  const bytes = beginning.subarray(0, BEGINNING_BYTES);
  const zeroCounts: [even: number, odd: number] = [0, 0];
  for (let at = 0; at < bytes.length; at++) if (bytes[at] === 0) zeroCounts[at % 2 === 0 ? 0 : 1]++;
  const [even, odd] = zeroCounts;
  const areMany = (even + odd) * 4 >= bytes.length;
  if (odd > even * 4 && (areMany || second === 0)) return "utf-16le";
  if (even > odd * 4 && (areMany || first === 0)) return "utf-16be";
  return "utf-8";
}

/** Returns the part that is valid UTF-8, and a message about the first invalid byte. */
function notUtf8(bytes: Uint8Array): { readonly sound: string; readonly message: string } {
  const lossy = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
  // The text may contain a real U+FFFD before the invalid byte, so find that byte by re-encoding and
  // comparing.
  const again = Buffer.from(lossy);
  let end = again.findIndex((byte, at) => byte !== bytes[at]);
  while (((again[end] ?? 0) & 0xc0) === 0x80) end--;
  const sound = again.toString("utf8", 0, end);
  const wrong = bytes[end] ?? 0;
  const meaning = wrong < 0xa0 ? "" : `, which is "${String.fromCharCode(wrong)}" in Windows-1252`;
  const message = `not UTF-8 text (byte ${wrong.toString(16).toUpperCase()}${meaning}): ${SAVE_AGAIN}`;
  return { sound, message };
}

/** Returns the trailing bytes that form an incomplete UTF-8 character. */
function unfinished(bytes: Uint8Array): Uint8Array {
  for (let length = 1; length < 4; length++) {
    const byte = bytes[bytes.length - length] ?? 0;
    if (byte < 0x80) break;
    if (byte < 0xc0) continue;
    const characterLength = byte < 0xe0 ? 2 : byte < 0xf0 ? 3 : 4;
    return length < characterLength ? bytes.subarray(-length) : new Uint8Array();
  }
  return new Uint8Array();
}

function after({ line, column }: Position, text: string): Position {
  let lineStart = 0;
  let lineCount = 0;
  for (let end = text.indexOf("\n"); end >= 0; end = text.indexOf("\n", lineStart)) {
    lineStart = end + 1;
    lineCount++;
  }
  const isSameLine = lineCount === 0;
  return { line: line + lineCount, column: text.length - lineStart + (isSameLine ? column : 1) };
}

/**
 * Matches a number such as 2.000, which means two thousand in many countries. Three decimals are usual for a
 * percentage, for seconds and longer units, and for gigabytes.
 */
const GROUPED = /(?<!\w|\d\.)[1-9]\d{0,2}\.\d{3}(?![\de]|\.\w|\s*(?:%|[smh]\b|g))/gi;

/**
 * Explains why a number in the text has two readings, or returns null. By default only a number that ends in
 * 0 counts, because programs print values such as 1.234ms, but no needless zero.
 */
export function ambiguityOf(text: string, { anyLastDigit = false } = {}): string | null {
  const written = text.match(GROUPED)?.find((each) => anyLastDigit || each.endsWith("0"));
  if (written === undefined) return null;
  const decimal = written.endsWith("0") ? Number(written) : `${written}0`;
  return `${written} is ambiguous: write ${written.replace(".", "")} or ${decimal}`;
}

import { HistoryProblem } from "./history-problem.ts";
import { LINE_LENGTH_MAX, type Piece } from "./split-lines.ts";

/**
 * Splits text into top-level EDN maps or JSON objects, without parsing them. They may span lines, and may be
 * wrapped in one list.
 *
 * @param example a sample form to show in error messages
 * @param lengthMax the maximum length of a form in characters; a longer one is reported as cut off
 */
export async function* splitForms(
  chunks: AsyncIterable<string>,
  example: string,
  lengthMax: number = LINE_LENGTH_MAX,
): AsyncGenerator<Piece> {
  const scan = createScan(example, lengthMax);
  for await (const chunk of chunks) yield* scan.take(chunk);
  scan.end();
}

/**
 * A lookup table of the characters that matter inside a map. The scanner skips all others in a tight loop.
 */
const SIGNIFICANT = Uint8Array.from({ length: 128 }, (_, code) =>
  Number('"\\;{}()[]\n'.includes(String.fromCharCode(code))),
);

function nextSignificant(text: string, from: number): number {
  let at = from;
  while (at < text.length) {
    const code = text.charCodeAt(at);
    if (code < 128 && SIGNIFICANT[code] === 1) return at;
    at++;
  }
  return at;
}

function createScan(example: string, lengthMax: number) {
  let line = 1;
  let depth = 0;
  let inside: "text" | "comment" | "plain" = "plain";
  let isEscaped = false;
  let form = "";
  let formLine = 1;
  /**
   * Whether the input wraps all its top-level maps in one list, and if so, whether that list has been closed
   * yet.
   */
  let outer: "none" | "open" | "closed" = "none";
  /** The tag read so far in front of a map, such as `#jepsen.history.Op`. */
  let tag = "";

  function* take(chunk: string): Generator<Piece> {
    let from = 0;
    for (let at = 0; at < chunk.length; at++) {
      if (depth > 0 && inside === "plain" && !isEscaped) {
        at = nextSignificant(chunk, at);
      }
      const character = chunk.charAt(at);
      if (character === "\n") line++;
      if (depth > 0 && at - from + form.length > lengthMax) throw unended();
      if (isEscaped) isEscaped = false;
      else if (inside === "comment") {
        if (character === "\n") inside = "plain";
      } else if (character === "\\") {
        if (depth === 0) throw stray(character);
        isEscaped = true;
      } else if (inside === "text") {
        if (character === '"') inside = "plain";
      } else if (character === ";") inside = "comment";
      else if (character === '"') {
        if (depth === 0) throw stray(character);
        inside = "text";
      } else if (character === "{" || (depth > 0 && (character === "[" || character === "("))) {
        if (depth++ === 0) {
          endTag();
          from = at;
          formLine = line;
          form = "";
        }
      } else if (character === "}" || character === "]" || character === ")") {
        if (depth === 0) closeOuter(character);
        else if (--depth === 0) {
          yield { line: formLine, text: form + chunk.slice(from, at + 1), isUnended: false };
          form = "";
        }
      } else if (depth === 0) between(character);
    }
    if (depth > 0) form += chunk.slice(from);
  }

  /**
   * Handles a character between maps: whitespace, a comma, the opening bracket of the outer list, or part of
   * a tag.
   */
  function between(character: string): void {
    if (/[\s,]/.test(character)) {
      if (tag !== "") endTag();
    } else if (/[[(]/.test(character) && outer === "none" && tag === "") outer = "open";
    else if (outer !== "closed" && /[#\w./-]/.test(character)) tag += character;
    else throw stray(character);
  }

  function endTag(): void {
    if (outer === "closed" || (tag !== "" && !/^#[A-Za-z]/.test(tag))) throw stray(tag === "" ? "more" : tag);
    tag = "";
  }

  function closeOuter(character: string): void {
    if (outer !== "open" || character === "}" || tag !== "") throw stray(character);
    outer = "closed";
  }

  function stray(character: string): HistoryProblem {
    return new HistoryProblem(line, `expected a map, as in ${example}, got ${character}`);
  }

  function unended(): HistoryProblem {
    return new HistoryProblem(formLine, "cut off: the map that begins here does not end");
  }

  function end(): void {
    if (depth > 0) throw unended();
    if (tag !== "") throw stray(tag);
    if (outer === "open")
      throw new HistoryProblem(line, "cut off: the list around the operations does not end");
  }

  return { take, end };
}

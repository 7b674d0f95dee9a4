import { canonicalText } from "../models/call.ts";
import { parseNumber } from "./exact-number.ts";
import { excerpt, HistoryProblem } from "./history-problem.ts";
import type { Data } from "./recorded-history.ts";

/**
 * Parses EDN (https://github.com/edn-format/edn) to plain data. Keywords and symbols become strings without the colon, lists
 * become arrays, and sets become sorted arrays. Tags and `#_` forms are skipped. Numbers stay exact; see exact-number.ts.
 */

const DEPTH_MAX = 64;
const FEW_NAMES = 16;

/** Characters that start or end something other than a plain token. */
const SPECIAL: ReadonlySet<string> = new Set('"#()[]{}\\');

/** Character codes. Whitespace and `#` have lower codes than the comma, which allows a fast path when skipping whitespace. */
const [QUOTE, TAG, COMMENT_OR_TAG, ZERO, SEMICOLON, BACKSLASH] = [
  0x22, 0x23, 0x2c, 0x30, 0x3b, 0x5c,
] as const;
const DIGITS_FEW = 9;

const SYMBOLIC_NUMBER = /##(?:-?Inf|NaN)\b/y;
/** Matches a boxed Java number, as Clojure prints it under `*print-dup*`. */
const BOXED_NUMBER =
  /#=\(java\.(?:lang\.(?:Byte|Short|Integer|Long|Float|Double)|math\.BigInteger)\. "[^"]*"\)/y;
const SPACE = /[\s,]*/y;
const TOKEN = /[^\s,"()[\]{};]*/y;
/** Matches a string without escapes, line breaks or tabs, which is the common case. */
const PLAIN_TEXT = /"([^"\\\n\r\t]*)"/y;

/**
 * Parses a text that contains exactly one EDN form.
 *
 * @param firstLine the line on which `text` begins
 * @throws HistoryProblem with line and column
 */
export function parseEdn(text: string, firstLine: number): Data {
  const reader = createReader();
  reader.begin(text, firstLine);
  const value = reader.form();
  reader.end();
  return value;
}

/** The first form of a text, and what follows it. */
export interface FirstForm {
  /** @throws HistoryProblem if the form is not a valid EDN value */
  value(): Data;
  /** @throws HistoryProblem when the form is cut off */
  rest(): string;
}

/** Creates a reader for the first form of a text. Each call overwrites the previous result, to avoid millions of allocations. */
export function createFirstReader(): (text: string, firstLine: number) => FirstForm {
  const reader = createReader();
  let written = "";
  const first: FirstForm = {
    value: () => reader.formAt(0),
    rest() {
      reader.passOverAt(0);
      return written.slice(reader.at).trim();
    },
  };
  return (text, firstLine) => {
    written = text;
    reader.begin(text, firstLine);
    return first;
  };
}

/** An EDN map whose values are parsed lazily, so that unused fields may contain anything that Clojure prints. */
export interface Fields {
  readonly names: readonly string[];
  /**
   * Returns null for a missing field.
   *
   * @throws HistoryProblem if the field is not a valid EDN value
   */
  value(name: string): Data;
  /** The source text of a field, or "" if the field is missing. */
  text(name: string): string;
}

/**
 * Creates a reader for EDN maps. Each call overwrites the previous result, to avoid millions of allocations.
 *
 * @returns a function that throws a HistoryProblem if its text is not a map
 */
export function createFieldReader(): (text: string, firstLine: number) => Fields {
  const reader = createReader();
  let written = "";
  /** The keys of the current map. `places` holds the start and end offset of each value. */
  let names: readonly string[] = [];
  const places: number[] = [];
  const fields: Fields = {
    get names() {
      return names;
    },
    value(name) {
      const index = names.indexOf(name);
      return index === -1 ? null : reader.formAt(places[2 * index] as number);
    },
    text(name) {
      const index = names.indexOf(name);
      return index === -1 ? "" : written.slice(places[2 * index], places[2 * index + 1]);
    },
  };
  return (text, firstLine) => {
    written = text;
    reader.begin(text, firstLine);
    names = reader.fields(places);
    reader.end();
    return fields;
  };
}

function createReader() {
  let text = "";
  let firstLine = 1;
  let at = 0;

  function fail(message: string, place = at): never {
    const before = text.slice(0, place);
    const line = firstLine + before.split("\n").length - 1;
    throw new HistoryProblem(line, message, place - before.lastIndexOf("\n"));
  }

  /** Consumes and returns the match of a sticky regular expression at the current offset. */
  function match(expression: RegExp): string {
    const from = at;
    expression.lastIndex = at;
    // Unlike `exec`, `test` allocates no result array.
    if (expression.test(text)) at = expression.lastIndex;
    return text.slice(from, at);
  }

  function skip(): void {
    const code = text.charCodeAt(at);
    if (code > COMMENT_OR_TAG && code !== SEMICOLON && code < 128) return;
    for (;;) {
      SPACE.lastIndex = at;
      if (SPACE.test(text)) at = SPACE.lastIndex;
      if (text.charAt(at) === ";") {
        const end = text.indexOf("\n", at);
        at = end === -1 ? text.length : end;
      } else if (text.startsWith("#_", at)) {
        at += 2;
        passOver();
      } else return;
    }
  }

  /** The fast path for skipping a form that has only brackets, tokens and plain strings. Returns false for any other form. */
  function passOverPlain(): boolean {
    let depth = 0;
    for (let place = at; place < text.length; place++) {
      const code = text.charCodeAt(place);
      if (code === QUOTE) {
        PLAIN_TEXT.lastIndex = place;
        if (!PLAIN_TEXT.test(text)) return false;
        place = PLAIN_TEXT.lastIndex - 1;
      } else if (code === 0x5b || code === 0x7b || code === 0x28) depth++;
      else if (code === 0x5d || code === 0x7d || code === 0x29) depth--;
      else if (code === SEMICOLON || code === TAG || code === BACKSLASH || depth === 0) return false;
      if (depth > 0) continue;
      at = place + 1;
      return depth === 0;
    }
    return false;
  }

  /** Skips one form without parsing it. This works for everything that Clojure prints, even if it is not valid EDN. */
  function passOver(): void {
    skip();
    if (/[[{("]/.test(text.charAt(at)) && passOverPlain()) return;
    let depth = 0;
    let isTagged = false;
    do {
      skip();
      isTagged = false;
      const first = text.charAt(at);
      if (first === "") fail(CUT_OFF);
      if (!SPECIAL.has(first)) token();
      else if (first === '"') rawString();
      else if (/[[({]/.test(first)) {
        depth++;
        at++;
      } else if (/[\])}]/.test(first)) {
        if (depth-- === 0) fail(`unexpected ${first}`);
        at++;
      } else if (text.startsWith("#<", at)) {
        const end = text.indexOf(">", at);
        at = end === -1 ? text.length : end + 1;
      } else if (first === "\\") {
        at += 2;
        token();
      } else {
        // A tag includes the form that follows it. A var (#'x) or a symbolic number (##Inf) is complete by itself.
        isTagged = first === "#" && !/^#['#]/.test(text.slice(at, at + 2));
        at++;
        token();
      }
    } while (depth > 0 || isTagged);
  }

  function form(depth = 0): Data {
    skip();
    if (depth > DEPTH_MAX) fail(`nested more than ${DEPTH_MAX} deep`);
    const first = text.charAt(at);
    if (first === "") return fail(CUT_OFF);
    if (first === '"') return string();
    if (first === "[") return sequence("]", depth);
    if (first === "(") return sequence(")", depth);
    if (first === "{") return mapping(depth);
    if (first === "#") {
      const symbolic = match(SYMBOLIC_NUMBER);
      if (symbolic !== "") return symbolic;
      const boxed = match(BOXED_NUMBER);
      if (boxed !== "")
        return parseNumber(boxed.split('"')[1] ?? "") ?? fail(`not a number: ${excerpt(boxed)}`);
      if (/^#(?:object\b|[<'#])/.test(text.slice(at, at + 8)))
        fail("a printed Clojure object, not an EDN value");
      at++;
      if (text.charAt(at) === "{") return sortedMembers(sequence("}", depth));
      token();
      return form(depth + 1);
    }
    if (first === ")" || first === "]" || first === "}") return fail(`unexpected ${first}`);
    return atom();
  }

  function sequence(close: string, depth: number): Data[] {
    at++;
    const items: Data[] = [];
    for (skip(); text.charAt(at) !== close; skip()) items.push(form(depth + 1));
    at++;
    return items;
  }

  function mapping(depth: number): Data {
    const values: Data[] = [];
    const names = entries(depth, () => values.push(form(depth + 1)));
    // Unlike assignment, `fromEntries` is safe for a key named `__proto__`.
    return Object.fromEntries(names.map((name, index) => [name, values[index] ?? null]));
  }

  /** Reads a map and returns its keys. Calls `readValue` to consume each value. */
  function entries(depth: number, readValue: () => void): string[] {
    const from = at++;
    const names: string[] = [];
    /** The set is built only for large maps, because searching a short array is faster. */
    let known: Set<string> | null = null;
    for (skip(); text.charAt(at) !== "}"; skip()) {
      const name = nameOf(form(depth + 1));
      skip();
      if (text.charAt(at) === "}") fail(`${excerpt(name)} has no value`);
      if (known === null ? names.includes(name) : known.has(name)) fail("duplicate key in a map", from);
      names.push(name);
      known?.add(name);
      if (names.length === FEW_NAMES) known = new Set(names);
      readValue();
    }
    at++;
    return names;
  }

  /** Reads a map and returns its keys. Stores the start and end offset of each value in `places`. */
  function fields(places: number[]): string[] {
    skip();
    if (text.charAt(at) !== "{") fail(`expected a map, got ${excerpt(text)}`);
    places.length = 0;
    return entries(0, () => {
      places.push(at);
      passOver();
      places.push(at);
    });
  }

  function rawString(): string {
    const from = at;
    for (at++; text.charAt(at) !== '"'; at++) {
      if (at >= text.length) fail("cut off: unterminated string", from);
      if (text.charAt(at) === "\\") at++;
    }
    at++;
    return text.slice(from, at);
  }

  function string(): string {
    const plain = match(PLAIN_TEXT);
    if (plain !== "") return plain.slice(1, -1);
    const from = at;
    // Unlike JSON, an EDN string may contain raw line breaks and tabs.
    const quoted = rawString().replaceAll("\n", "\\n").replaceAll("\r", "\\r").replaceAll("\t", "\\t");
    try {
      return JSON.parse(quoted) as string;
    } catch {
      return fail(`invalid EDN string: ${excerpt(quoted)}`, from);
    }
  }

  function token(): string {
    return match(TOKEN);
  }

  /** The fast path for a short non-negative integer. Returns -1 for anything else. */
  function smallNumber(): number {
    let number = 0;
    let place = at;
    for (; place < at + DIGITS_FEW; place++) {
      const digit = text.charCodeAt(place) - ZERO;
      if (!(digit >= 0 && digit <= 9)) break;
      number = 10 * number + digit;
    }
    if (place === at || !/[\s\])},]/.test(text.charAt(place))) return -1;
    at = place;
    return number;
  }

  function atom(): Data {
    const small = smallNumber();
    if (small !== -1) return small;
    const from = at;
    if (text.charAt(at) === "\\") {
      at += 2;
      return text.charAt(from + 1) + token();
    }
    const word = token();
    if (word === "nil") return null;
    if (word.charAt(0) === ":" && word.length > 1) return word.slice(1);
    if (word === "true" || word === "false") return word === "true";
    const number = /^[+-]?\d/.test(word) ? parseNumber(word) : undefined;
    if (number !== undefined) return number;
    if (/^[A-Za-z.*+!_?$%&=<>/-][\w.*+!?$%&=<>/:#'-]*$/.test(word)) return word;
    return fail(`invalid EDN value: ${excerpt(word)}`, from);
  }

  return {
    get at() {
      return at;
    },
    begin(another: string, line: number): void {
      text = another;
      firstLine = line;
      at = 0;
    },
    form,
    fields,
    passOverAt(place: number): void {
      at = place;
      passOver();
    },
    formAt(place: number): Data {
      at = place;
      return form();
    },
    /** Fails if any text remains. */
    end(): void {
      skip();
      if (at < text.length) fail(`unexpected ${excerpt(text.slice(at))} after the value`);
    },
  };
}

const CUT_OFF = "cut off: the value is not complete";

function nameOf(name: Data): string {
  return typeof name === "string" ? name : JSON.stringify(name);
}

/** Sorts the members of a set so that equal sets become equal arrays: numbers by value, then the rest by canonical text. */
function sortedMembers(members: readonly Data[]): Data[] {
  const numbers = members.filter((member) => typeof member === "number").sort((a, b) => a - b);
  const others = members
    .filter((member) => typeof member !== "number")
    .map((member) => ({ member, text: canonicalText(member) }))
    .sort((a, b) => (a.text < b.text ? -1 : Number(a.text > b.text)));
  return [...numbers, ...others.map(({ member }) => member)];
}

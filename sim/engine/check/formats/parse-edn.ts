import { canonicalText } from "../models/call.ts";
import { parseNumber } from "./exact-number.ts";
import { excerpt, HistoryProblem } from "./history-problem.ts";
import type { Data } from "./recorded-history.ts";
import { keyText } from "./history-event.ts";

/**
 * Parses EDN (https://github.com/edn-format/edn) to plain data. Keywords and symbols become strings without
 * the colon, lists become arrays, and sets become sorted arrays. Tags and `#_` forms are skipped. Numbers
 * stay exact; see exact-number.ts.
 */

const DEPTH_MAX = 64;
const FEW_NAMES = 16;

/** Characters that start or end something other than a plain token. */
const SPECIAL: ReadonlySet<string> = new Set('"#()[]{}\\');

/**
 * Character codes. Whitespace and `#` have lower codes than the comma, which allows a fast path when skipping
 * whitespace.
 */
const [QUOTE, TAG, COMMA, ZERO, SEMICOLON, BACKSLASH] = [0x22, 0x23, 0x2c, 0x30, 0x3b, 0x5c] as const;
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
  const reader = new EdnReader();
  reader.begin(text, firstLine);
  const value = reader.form();
  reader.end();
  return value;
}

export interface FirstForm {
  /** @throws HistoryProblem if the form is not a valid EDN value */
  value(): Data;
  /** @throws HistoryProblem when the form is cut off */
  rest(): string;
}

/**
 * Creates a reader for the first form of a text. Each call overwrites the previous result, to avoid millions
 * of allocations.
 */
export function createFirstReader(): (text: string, firstLine: number) => FirstForm {
  const reader = new EdnReader();
  let written = "";
  const first: FirstForm = {
    value: () => reader.formAt(0),
    rest() {
      reader.skipFormAt(0);
      return written.slice(reader.at).trim();
    },
  };
  return (text, firstLine) => {
    written = text;
    reader.begin(text, firstLine);
    return first;
  };
}

/**
 * An EDN map whose values are parsed lazily, so that unused fields may contain anything that Clojure prints.
 */
export interface EdnFields {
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
export function createFieldReader(): (text: string, firstLine: number) => EdnFields {
  const reader = new EdnReader();
  let written = "";
  /** The keys of the current map. `places` holds the start and end offset of each value. */
  let names: readonly string[] = [];
  const places: number[] = [];
  const fields: EdnFields = {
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

/** A recursive descent parser, which is reused for one text after another. */
class EdnReader {
  at = 0;
  private text = "";
  private firstLine = 1;

  begin(text: string, firstLine: number): void {
    this.text = text;
    this.firstLine = firstLine;
    this.at = 0;
  }

  skipFormAt(offset: number): void {
    this.at = offset;
    this.skipForm();
  }

  formAt(offset: number): Data {
    this.at = offset;
    return this.form();
  }

  end(): void {
    this.skipSpace();
    if (this.at < this.text.length)
      this.fail(`unexpected ${excerpt(this.text.slice(this.at))} after the value`);
  }

  private fail(message: string, place = this.at): never {
    const before = this.text.slice(0, place);
    const line = this.firstLine + before.split("\n").length - 1;
    throw new HistoryProblem(line, message, place - before.lastIndexOf("\n"));
  }

  /** Consumes and returns the match of a sticky regular expression at the current offset. */
  private match(expression: RegExp): string {
    const { text } = this;
    const from = this.at;
    expression.lastIndex = this.at;
    // Unlike `exec`, `test` allocates no result array.
    if (expression.test(text)) this.at = expression.lastIndex;
    return text.slice(from, this.at);
  }

  private skipSpace(): void {
    const { text } = this;
    const code = text.charCodeAt(this.at);
    if (code > COMMA && code !== SEMICOLON && code < 128) return;
    for (;;) {
      SPACE.lastIndex = this.at;
      if (SPACE.test(text)) this.at = SPACE.lastIndex;
      if (text.charAt(this.at) === ";") {
        const end = text.indexOf("\n", this.at);
        this.at = end === -1 ? text.length : end;
      } else if (text.startsWith("#_", this.at)) {
        this.at += 2;
        this.skipForm();
      } else return;
    }
  }

  /**
   * The fast path for skipping a form that has only brackets, tokens and plain strings. Returns false for any
   * other form.
   */
  private skipPlainForm(): boolean {
    const { text } = this;
    let depth = 0;
    for (let place = this.at; place < text.length; place++) {
      const code = text.charCodeAt(place);
      if (code === QUOTE) {
        PLAIN_TEXT.lastIndex = place;
        if (!PLAIN_TEXT.test(text)) return false;
        place = PLAIN_TEXT.lastIndex - 1;
      } else if (code === 0x5b || code === 0x7b || code === 0x28) depth++;
      else if (code === 0x5d || code === 0x7d || code === 0x29) depth--;
      else if (code === SEMICOLON || code === TAG || code === BACKSLASH || depth === 0) return false;
      if (depth > 0) continue;
      this.at = place + 1;
      return depth === 0;
    }
    return false;
  }

  /**
   * Skips one form without parsing it. This works for everything that Clojure prints, even if it is not valid
   * EDN.
   */
  private skipForm(): void {
    const { text } = this;
    this.skipSpace();
    if (/[[{("]/.test(text.charAt(this.at)) && this.skipPlainForm()) return;
    let depth = 0;
    let isTagged = false;
    do {
      this.skipSpace();
      isTagged = false;
      const first = text.charAt(this.at);
      if (first === "") this.fail(CUT_OFF);
      if (!SPECIAL.has(first)) this.token();
      else if (first === '"') this.rawString();
      else if (/[[({]/.test(first)) {
        depth++;
        this.at++;
      } else if (/[\])}]/.test(first)) {
        if (depth-- === 0) this.fail(`unexpected ${first}`);
        this.at++;
      } else if (text.startsWith("#<", this.at)) {
        const end = text.indexOf(">", this.at);
        this.at = end === -1 ? text.length : end + 1;
      } else if (first === "\\") {
        this.at += 2;
        this.token();
      } else {
        // A tag includes the form that follows it. A var (#'x) or a symbolic number (##Inf) is complete by
        // itself.
        isTagged = first === "#" && !/^#['#]/.test(text.slice(this.at, this.at + 2));
        this.at++;
        this.token();
      }
    } while (depth > 0 || isTagged);
  }

  form(depth = 0): Data {
    const { text } = this;
    this.skipSpace();
    if (depth > DEPTH_MAX) this.fail(`nested more than ${DEPTH_MAX} deep`);
    const first = text.charAt(this.at);
    if (first === "") return this.fail(CUT_OFF);
    if (first === '"') return this.string();
    if (first === "[") return this.sequence("]", depth);
    if (first === "(") return this.sequence(")", depth);
    if (first === "{") return this.mapping(depth);
    if (first === "#") {
      const symbolic = this.match(SYMBOLIC_NUMBER);
      if (symbolic !== "") return symbolic;
      const boxed = this.match(BOXED_NUMBER);
      if (boxed !== "")
        return parseNumber(boxed.split('"')[1] ?? "") ?? this.fail(`not a number: ${excerpt(boxed)}`);
      if (/^#(?:object\b|[<'#])/.test(text.slice(this.at, this.at + 8)))
        this.fail("a printed Clojure object, not an EDN value");
      this.at++;
      if (text.charAt(this.at) === "{") return sortedMembers(this.sequence("}", depth));
      this.token();
      return this.form(depth + 1);
    }
    if (first === ")" || first === "]" || first === "}") return this.fail(`unexpected ${first}`);
    return this.atom();
  }

  private sequence(close: string, depth: number): Data[] {
    this.at++;
    const items: Data[] = [];
    for (this.skipSpace(); this.text.charAt(this.at) !== close; this.skipSpace())
      items.push(this.form(depth + 1));
    this.at++;
    return items;
  }

  private mapping(depth: number): Data {
    const values: Data[] = [];
    const names = this.entries(depth, () => values.push(this.form(depth + 1)));
    // Unlike assignment, `fromEntries` is safe for a key named `__proto__`.
    return Object.fromEntries(names.map((name, index) => [name, values[index] ?? null]));
  }

  /** Reads a map and returns its keys. Calls `readValue` to consume each value. */
  private entries(depth: number, readValue: () => void): string[] {
    const { text } = this;
    const from = this.at++;
    const names: string[] = [];
    /**
     * A set of the keys seen so far. It is built only for large maps, because searching a short array is
     * faster.
     */
    let known: Set<string> | null = null;
    for (this.skipSpace(); text.charAt(this.at) !== "}"; this.skipSpace()) {
      const name = keyText(this.form(depth + 1));
      this.skipSpace();
      if (text.charAt(this.at) === "}") this.fail(`${excerpt(name)} has no value`);
      if (known === null ? names.includes(name) : known.has(name)) this.fail("duplicate key in a map", from);
      names.push(name);
      known?.add(name);
      if (names.length === FEW_NAMES) known = new Set(names);
      readValue();
    }
    this.at++;
    return names;
  }

  /** Reads a map and returns its keys. Stores the start and end offset of each value in `places`. */
  fields(places: number[]): string[] {
    const { text } = this;
    this.skipSpace();
    if (text.charAt(this.at) !== "{") this.fail(`expected a map, got ${excerpt(text)}`);
    places.length = 0;
    return this.entries(0, () => {
      places.push(this.at);
      this.skipForm();
      places.push(this.at);
    });
  }

  private rawString(): string {
    const { text } = this;
    const from = this.at;
    for (this.at++; text.charAt(this.at) !== '"'; this.at++) {
      if (this.at >= text.length) this.fail("cut off: unterminated string", from);
      if (text.charAt(this.at) === "\\") this.at++;
    }
    this.at++;
    return text.slice(from, this.at);
  }

  private string(): string {
    const plain = this.match(PLAIN_TEXT);
    if (plain !== "") return plain.slice(1, -1);
    const from = this.at;
    // Unlike JSON, an EDN string may contain raw line breaks and tabs.
    const quoted = this.rawString().replaceAll("\n", "\\n").replaceAll("\r", "\\r").replaceAll("\t", "\\t");
    try {
      return JSON.parse(quoted) as string;
    } catch {
      return this.fail(`invalid EDN string: ${excerpt(quoted)}`, from);
    }
  }

  private token(): string {
    return this.match(TOKEN);
  }

  /** The fast path for a short non-negative integer. Returns -1 for anything else. */
  private smallNumber(): number {
    const { text } = this;
    let number = 0;
    let place = this.at;
    for (; place < this.at + DIGITS_FEW; place++) {
      const digit = text.charCodeAt(place) - ZERO;
      if (!(digit >= 0 && digit <= 9)) break;
      number = 10 * number + digit;
    }
    if (place === this.at || !/[\s\])},]/.test(text.charAt(place))) return -1;
    this.at = place;
    return number;
  }

  private atom(): Data {
    const { text } = this;
    const small = this.smallNumber();
    if (small !== -1) return small;
    const from = this.at;
    if (text.charAt(this.at) === "\\") {
      this.at += 2;
      return text.charAt(from + 1) + this.token();
    }
    const word = this.token();
    if (word === "nil") return null;
    if (word.charAt(0) === ":" && word.length > 1) return word.slice(1);
    if (word === "true" || word === "false") return word === "true";
    const number = /^[+-]?\d/.test(word) ? parseNumber(word) : undefined;
    if (number !== undefined) return number;
    if (/^[A-Za-z.*+!_?$%&=<>/-][\w.*+!?$%&=<>/:#'-]*$/.test(word)) return word;
    return this.fail(`invalid EDN value: ${excerpt(word)}`, from);
  }
}

const CUT_OFF = "cut off: the value is not complete";

/**
 * Sorts the members of a set so that equal sets become equal arrays: numbers by value, then the rest by
 * canonical text.
 */
function sortedMembers(members: readonly Data[]): Data[] {
  const numbers = members.filter((member) => typeof member === "number").sort((a, b) => a - b);
  const others = members
    .filter((member) => typeof member !== "number")
    .map((member) => ({ member, text: canonicalText(member) }))
    .sort((a, b) => (a.text < b.text ? -1 : Number(a.text > b.text)));
  return [...numbers, ...others.map(({ member }) => member)];
}

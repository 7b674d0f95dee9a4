/** A PostgreSQL lexer, just detailed enough to find where each statement ends. */

export interface Token {
  /**
   * `quoted` is a string or a quoted identifier, `comment` is a `--` comment, and `command` is a psql
   * backslash command.
   */
  readonly kind: "word" | "quoted" | "comment" | "command" | "symbol";
  readonly start: number;
  readonly end: number;
}

const SPACE = /[ \t\n\r\f\v]*/y;
const WORD = /[\w\u0080-\uFFFF][\w$\u0080-\uFFFF]*/y;
const DOLLAR_TAG = /\$(?:[A-Za-z_\u0080-\uFFFF][\w\u0080-\uFFFF]*)?\$/y;

export class Lexer {
  /** The offset at which the search for the next token starts. */
  position = 0;
  /** Whether a backslash escapes in every string, as with `standard_conforming_strings = off`. */
  hasEscapes = false;
  private readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  /**
   * Returns null at the end of the text. An unterminated string or comment becomes one last token, for
   * PostgreSQL to reject.
   */
  next(): Token | null {
    const { text } = this;
    let start = this.endOf(SPACE, this.position);
    while (text.startsWith("/*", start)) {
      const end = this.blockCommentEnd(start);
      if (end === null) return this.take("symbol", start, text.length);
      start = this.endOf(SPACE, end);
    }
    const first = text[start];
    if (first === undefined) return null;
    if (text.startsWith("--", start)) return this.take("comment", start, this.lineEnd(start));
    if (first === "\\") return this.take("command", start, this.lineEnd(start));
    if (first === "'" || first === '"') {
      return this.take("quoted", start, this.quoteEnd(start, first === "'" && this.hasEscapes));
    }
    if ((first === "E" || first === "e") && text[start + 1] === "'") {
      return this.take("quoted", start, this.quoteEnd(start + 1, true));
    }
    const tagEnd = first === "$" ? this.endOf(DOLLAR_TAG, start) : start;
    if (tagEnd > start) {
      const closing = text.indexOf(text.slice(start, tagEnd), tagEnd);
      return this.take("quoted", start, closing < 0 ? text.length : closing + tagEnd - start);
    }
    const wordEnd = this.endOf(WORD, start);
    return wordEnd > start ? this.take("word", start, wordEnd) : this.take("symbol", start, start + 1);
  }

  /** The position of the next line feed, or the end of the text. */
  lineEnd(from: number): number {
    const end = this.text.indexOf("\n", from);
    return end < 0 ? this.text.length : end;
  }

  private take(kind: Token["kind"], start: number, end: number): Token {
    this.position = end;
    return { kind, start, end };
  }

  private endOf(pattern: RegExp, from: number): number {
    pattern.lastIndex = from;
    return pattern.test(this.text) ? pattern.lastIndex : from;
  }

  private quoteEnd(start: number, hasEscapes: boolean): number {
    const { text } = this;
    const quote = text[start];
    for (let at = start + 1; at < text.length; at++) {
      if (hasEscapes && text[at] === "\\") at++;
      else if (text[at] === quote && text[++at] !== quote) return at;
    }
    return text.length;
  }

  /** Returns the end of a block comment, or null if it is unterminated. Block comments nest in PostgreSQL. */
  private blockCommentEnd(start: number): number | null {
    let depth = 0;
    for (let at = start; at < this.text.length; at++) {
      if (this.text.startsWith("/*", at)) depth++;
      else if (this.text.startsWith("*/", at)) depth--;
      else continue;
      at++;
      if (depth === 0) return at + 1;
    }
    return null;
  }
}

/**
 * Splits an SQL file into statements as psql does, and omits the rollback ("down") sections of migrations.
 */
import { Lexer, type Token } from "./lexer.ts";

export interface Statement {
  /** The statement's text, without the semicolon. A psql command includes its leading backslash. */
  readonly sql: string;
  /** The 1-based line on which the statement begins. */
  readonly line: number;
  /** The statement's first keywords and unquoted names outside parentheses, in lowercase. */
  readonly words: readonly string[];
  /** The data that follows `COPY ... FROM stdin`, and its first line number. */
  readonly rows?: { readonly text: string; readonly line: number };
}

/** The marker comments with which migration tools start an "up" or a "down" section. */
const UP = [
  /^migrate:up\b/, // dbmate's marker
  /^\+(?:goose|migrate)\s+up\b/, // the marker of goose and sql-migrate
  /^up\s+migration\b/, // node-pg-migrate's marker
  /^!ups$/, // Play Framework's marker
];
export const DOWN = [
  /^migrate:down\b/,
  /^\+(?:goose|migrate)\s+down\b/,
  /^down\s+migration$/,
  /^!downs$/,
  /^create above \/ drop below$/, // the marker of the tern migration tool
  /^\/\/\s*@undo$/, // the marker of MyBatis Migrations
];
/**
 * Marker comments that end a statement even without a semicolon, in Drizzle, goose, sql-migrate and
 * Liquibase.
 */
const BREAK = /^(?:>\s*statement-breakpoint|\+(?:goose|migrate)\s+statementend|changeset\s+\S+:)/;
const WORDS_MAX = 16;

export function splitSql(text: string): Statement[] {
  const lexer = new Lexer(text);
  const lineAt = createLineCounter(text);
  const sections = createSections();
  const statements: Statement[] = [];
  let open: OpenStatement | null = null;

  function close(): void {
    if (open === null) return;
    const { start, end, words, readsRows } = open;
    open = null;
    const statement = { sql: text.slice(start, end), line: lineAt(start), words };
    if (words[0] === "set" && words[1] === "standard_conforming_strings") {
      lexer.hasEscapes = /\b(?:off|false)\b/i.test(statement.sql);
    }
    const whole = readsRows ? { ...statement, rows: takeRows() } : statement;
    if (sections.isUp()) statements.push(whole);
  }

  /**
   * Reads the data rows of a `COPY`, which start on the next line and end at `\.` or at the end of the file.
   */
  function takeRows(): NonNullable<Statement["rows"]> {
    const start = lexer.lineEnd(lexer.position) + 1;
    let end = start;
    for (; end < text.length; end = lexer.lineEnd(end) + 1) {
      if (text[end] === "\\" && text.slice(end, lexer.lineEnd(end)).trimEnd() === "\\.") break;
    }
    lexer.position = lexer.lineEnd(end);
    return { text: text.slice(start, end), line: lineAt(start) };
  }

  for (let token = lexer.next(); token !== null; token = lexer.next()) {
    const { kind, start, end } = token;
    if (kind === "comment") {
      const comment = wordsOfComment(text.slice(start, end));
      const isAlone = text.slice(text.lastIndexOf("\n", start) + 1, start).trim() === "";
      const isUp = isAlone ? sections.begunBy(comment, open === null && statements.length === 0) : null;
      if (isUp !== null || BREAK.test(comment)) close();
      if (isUp !== null) sections.enter(isUp);
    } else if (kind === "command") {
      const sql = text.slice(start, end).trimEnd();
      // A psql command in the middle of a statement runs before that statement.
      if (sections.isUp()) statements.push({ sql, line: lineAt(start), words: [] });
    } else if (kind === "symbol" && text[start] === ";" && !open?.isNested) close();
    else (open ??= new OpenStatement(start)).add(token, text);
  }
  close();
  return statements;
}

class OpenStatement {
  readonly start: number;
  end: number;
  readonly words: string[] = [];
  readsRows = false;
  private parentheses = 0;
  /** The nesting depth of `BEGIN ATOMIC` function bodies and the `CASE` expressions inside them. */
  private blocks = 0;
  private previous = "";

  constructor(start: number) {
    this.start = start;
    this.end = start;
  }

  /** Whether a semicolon here is inside parentheses or a block, and so does not end the statement. */
  get isNested(): boolean {
    return this.parentheses > 0 || this.blocks > 0;
  }

  add({ kind, start, end }: Token, text: string): void {
    this.end = end;
    if (kind === "symbol" && text[start] === "(") this.parentheses++;
    if (kind === "symbol" && text[start] === ")" && this.parentheses > 0) this.parentheses--;
    const { words, previous } = this;
    const word = kind === "word" && this.parentheses === 0 ? text.slice(start, end).toLowerCase() : "";
    this.previous = word;
    if (word === "") return;
    if (words.length < WORDS_MAX) words.push(word);
    if (words[0] === "copy" && previous === "from" && word === "stdin") this.readsRows = true;
    if (words[0] === "create" && previous === "begin" && word === "atomic") this.blocks++;
    else if (this.blocks > 0 && word === "case") this.blocks++;
    else if (this.blocks > 0 && word === "end") this.blocks--;
  }
}

/** Normalizes a comment: `---- Up Migration ----` becomes `up migration`. */
function wordsOfComment(comment: string): string {
  const isFrame = (at: number): boolean => "- \t\r".includes(comment[at] ?? "x");
  let [start, end] = [0, comment.length];
  while (isFrame(start)) start++;
  while (end > start && isFrame(end - 1)) end--;
  return comment.slice(start, end).toLowerCase();
}

function createSections() {
  let isUp = true;
  /**
   * The marker comment with which the file begins. A plain `-- down` ends the migration only if the file
   * began with `-- up` or similar.
   */
  let style = "";
  return {
    isUp: (): boolean => isUp,
    enter: (up: boolean): void => void (isUp = up),
    /**
     * Returns true if the comment starts an "up" section, false if it starts a section to skip, and null if
     * it is not a marker.
     */
    begunBy(comment: string, isFirst: boolean): boolean | null {
      if (isFirst && /^(?:atlas:txtar|up:?|up\s+migration\b.*)$/.test(comment)) style = comment;
      if (UP.some((marker) => marker.test(comment))) return true;
      if (DOWN.some((marker) => marker.test(comment))) return false;
      if (style === "atlas:txtar") return /^\S+\.sql$/.test(comment) ? comment === "migration.sql" : null;
      return style !== "" && /^down(?::?$|\s+migration\b)/.test(comment) ? false : null;
    },
  };
}

/**
 * Returns a function that maps an offset to its line number. It is fast when successive offsets are close.
 */
function createLineCounter(text: string): (position: number) => number {
  let [at, line] = [0, 1];
  return (position) => {
    for (; at < position; at++) if (text[at] === "\n") line++;
    for (; at > position; at--) if (text[at - 1] === "\n") line--;
    return line;
  };
}

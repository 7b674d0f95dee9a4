/** Splits a file of SQL as psql does, and leaves out the sections that migration tools run only to go back. */
import { Lexer, type Token } from "./lexer.ts";

export interface Statement {
  /** Without its semicolon. A command of psql begins with its backslash. */
  readonly sql: string;
  /** Where it begins, counted from 1. */
  readonly line: number;
  /** Its first keywords and unquoted names outside of parentheses, in lower case. */
  readonly words: readonly string[];
  /** What follows `COPY ... FROM stdin`. */
  readonly rows?: { readonly text: string; readonly line: number };
}

/** Comments that begin a section. */
const UP = [
  /^migrate:up\b/, // dbmate
  /^\+(?:goose|migrate)\s+up\b/, // goose, sql-migrate
  /^up\s+migration\b/, // node-pg-migrate
  /^!ups$/, // Play
];
export const DOWN = [
  /^migrate:down\b/,
  /^\+(?:goose|migrate)\s+down\b/,
  /^down\s+migration$/,
  /^!downs$/,
  /^create above \/ drop below$/, // tern
  /^\/\/\s*@undo$/, // MyBatis
];
/** Comments that end a statement, even one without a semicolon: Drizzle, goose and sql-migrate, Liquibase. */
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

  /** They begin on the next line, and end at `\.` or with the file. */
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
      // It runs before the statement in which it stands.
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
  /** `BEGIN ATOMIC` of a function's body, and each `CASE` in it. */
  private blocks = 0;
  private previous = "";

  constructor(start: number) {
    this.start = start;
    this.end = start;
  }

  /** Whether a semicolon here is a part of it. */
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

/** `---- Up Migration ----` is `up migration`. */
function wordsOfComment(comment: string): string {
  const isFrame = (at: number): boolean => "- \t\r".includes(comment[at] ?? "x");
  let [start, end] = [0, comment.length];
  while (isFrame(start)) start++;
  while (end > start && isFrame(end - 1)) end--;
  return comment.slice(start, end).toLowerCase();
}

function createSections() {
  let isUp = true;
  /** Ordinary comments may say the same as some markers, so these count only in a file that has begun in their style. */
  let style = "";
  return {
    isUp: (): boolean => isUp,
    enter: (up: boolean): void => void (isUp = up),
    /** Whether a comment begins a section that runs. Null if it begins none. */
    begunBy(comment: string, isFirst: boolean): boolean | null {
      if (isFirst && /^(?:atlas:txtar|up:?|up\s+migration\b.*)$/.test(comment)) style = comment;
      if (UP.some((marker) => marker.test(comment))) return true;
      if (DOWN.some((marker) => marker.test(comment))) return false;
      if (style === "atlas:txtar") return /^\S+\.sql$/.test(comment) ? comment === "migration.sql" : null;
      return style !== "" && /^down(?::?$|\s+migration\b)/.test(comment) ? false : null;
    },
  };
}

/** Returns the line of a position. It is fast for positions that are near the one before. */
function createLineCounter(text: string): (position: number) => number {
  let [at, line] = [0, 1];
  return (position) => {
    for (; at < position; at++) if (text[at] === "\n") line++;
    for (; at > position; at--) if (text[at - 1] === "\n") line--;
    return line;
  };
}

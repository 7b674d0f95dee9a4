/**
 * Classifies a call's SQL by its keywords. It cannot see the statement behind `EXECUTE` or `CALL`, or the
 * effect of MySQL's `autocommit = 0`. The MySQL decoder adds the implicit commit that `BEGIN` causes inside
 * an open transaction.
 */
import type { DatabaseAction } from "../../../engine/contract/call.ts";

export type Dialect = "postgres" | "mysql";
/** The tokens of one statement, in lower case. A value is `?`, and a quoted name keeps its quotes. */
type Words = readonly string[];
type Write = DatabaseAction["write"];
type Rule = readonly [pattern: RegExp, action: DatabaseAction];

const BEGIN: DatabaseAction = { isControl: true, begins: true };
const COMMIT: DatabaseAction = { isControl: true, ends: "commit" };
const ROLLBACK: DatabaseAction = { isControl: true, ends: "rollback" };

/** Each pattern is matched against the first words of a statement, and the first match decides. */
const SHARED_RULES: readonly Rule[] = [
  [/^rollback (?:work |transaction )?to /, { isControl: true, undoesPart: true }],
  [/^(?:savepoint|release|set transaction) /, { isControl: true }],
  [/^(?:begin|start transaction) /, BEGIN],
  [/^commit /, COMMIT],
  [/^rollback /, ROLLBACK],
];
const RULES: Readonly<Record<Dialect, readonly Rule[]>> = {
  postgres: [
    // `COMMIT PREPARED` and `ROLLBACK PREPARED` run outside of a transaction, and finish one that any
    // connection may have prepared.
    [/^(?:commit|rollback) prepared /, {}],
    [/^prepare transaction \? /, { ends: "prepare" }],
    [/^end /, COMMIT],
    [/^abort /, ROLLBACK],
    ...SHARED_RULES,
  ],
  mysql: [
    [/^begin not atomic /, {}],
    [/^xa (?:start|begin) /, BEGIN],
    [/^xa commit /, COMMIT],
    [/^xa rollback /, ROLLBACK],
    // Schema changes commit implicitly, except these. See "Statements That Cause an Implicit Commit" in
    // MySQL's manual.
    [/^(?:create (?:or replace )?temporary|drop temporary|drop prepare) /, {}],
    [/^(?:alter|create|drop|rename|truncate|grant|revoke|lock tables?) /, { ends: "commit" }],
    ...SHARED_RULES,
  ],
};
const HEAD_WORDS = 6;

/** @param words the tokens of a call, which may hold several statements */
export function sqlAction(words: Words, dialect: Dialect): DatabaseAction {
  const statements = statementsOf(words, dialect);
  let action: DatabaseAction = {};
  for (const statement of statements) {
    const head = `${statement.slice(0, HEAD_WORDS).join(" ")} `;
    const [, own = {}] = RULES[dialect].find(([pattern]) => pattern.test(head)) ?? [];
    const { begins: isOpen, ...earlier } = action;
    const begins = own.ends === undefined ? own.begins === true || isOpen === true : / and chain /.test(head);
    // Earlier statements take precedence, because the first commit or rollback ends the transaction in which
    // the call was sent.
    action = { ...own, ...earlier, ...(begins && { begins }) };
  }
  const [write, ...others] = new Set(statements.flatMap(writesOf));
  return write === undefined ? action : { ...action, write: others.length === 0 ? write : "mixed" };
}

/** Splits at semicolons, except those in parentheses or in the body of a routine. */
function statementsOf(words: Words, dialect: Dialect): Words[] {
  let statement: string[] = [];
  const statements = [statement];
  let [depth, isInBody] = [0, false];
  for (const [at, word] of words.entries()) {
    if (word === "(") depth++;
    else if (word === ")") depth--;
    else if (word === "begin") isInBody ||= opensBody(statement, words[at + 1], dialect);
    // MySQL's blocks can nest, so for MySQL the body is assumed to extend to the end of the call.
    else if (word === "end" && dialect === "postgres" && [";", "atomic"].includes(words[at - 1] ?? ""))
      isInBody = false;
    if (word === ";" && depth === 0 && !isInBody) statements.push((statement = []));
    else statement.push(word);
  }
  return statements;
}

/** Whether a `BEGIN` between these words opens a block of statements. */
function opensBody(before: Words, next: string | undefined, dialect: Dialect): boolean {
  if (dialect === "postgres") return next === "atomic";
  const isRoutine = (word: string): boolean => ["procedure", "function", "trigger", "event"].includes(word);
  return next === "not" || (before[0] === "create" && before.some(isRoutine));
}

/**
 * Lists a statement's writes. In a `WITH` statement, each named query may write, and so may the main
 * statement.
 */
function writesOf(statement: Words): NonNullable<Write>[] {
  if (statement[0] !== "with") return [writeAt(statement, 0) ?? []].flat();
  return statement.flatMap((word, at) =>
    word === "(" || word === ")" ? (writeAt(statement, at + 1) ?? []) : [],
  );
}

function writeAt(statement: Words, start: number): Write {
  const verb = statement[start];
  // `INSERT` and `REPLACE` are also the names of string functions.
  if (statement[start + 1] === "(" && start > 0) return undefined;
  if (verb === "update" || verb === "delete") return verb;
  if (verb === "merge") return "mixed";
  if (verb === "replace") return "upsert";
  if (verb !== "insert") return undefined;
  const clauses = outerWords(statement, start).join(" ");
  if (/ on duplicate key update | on conflict .*\bdo update /.test(clauses)) return "upsert";
  const ignores = /^insert (?:low_priority |high_priority |delayed )?ignore | on conflict .*\bdo nothing\b/;
  return ignores.test(clauses) ? "insert-or-ignore" : "insert";
}

/** The words of the query that begins at `start`, without those in parentheses. */
function outerWords(statement: Words, start: number): string[] {
  const found: string[] = [];
  let depth = 0;
  for (const word of statement.slice(start)) {
    if (word === "(") depth++;
    else if (word === ")" && --depth < 0) break;
    else if (word !== ")" && depth === 0) found.push(word);
  }
  return found;
}

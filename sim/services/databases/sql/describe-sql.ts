/** Derives a SQL statement's kind, its tables, and its text with the parameter values filled in. */
import { Lexer } from "./lexer.ts";
import type { CallAccess, CallAnswer } from "../../../engine/contract/call.ts";
import { memoized } from "../../../engine/kernel/collections.ts";
import { isRandom, isSecret, isSecretName } from "../../../engine/text/secret-names.ts";
import type { Secrets } from "../../../engine/text/secrets.ts";
import { type Request, success } from "../../wire/decoder.ts";
import { ROWS_MAX } from "../../wire/values.ts";
import { type Dialect, sqlAction } from "./sql-action.ts";

export type SqlValue = string | number | null;

interface Token {
  readonly text: string;
  /** The token in lower case and without quotes. Empty for a literal or a parameter. */
  readonly name: string;
  readonly space: string;
  /** The parameter number if the token is a placeholder, otherwise 0. */
  readonly place: number;
}

/** The properties of a statement that depend only on its text, not on its parameters. */
interface Statement extends Pick<Request, "kind" | "action"> {
  readonly tokens: readonly Token[];
  readonly access: CallAccess;
  readonly isHousekeeping: boolean;
}

/**
 * Memoizes parsed statements, because a service sends the same few statements repeatedly with different
 * parameters.
 */
const statements = new Map<string, Statement>();
const KEPT = { statementsMax: 500, lengthMax: 4096 };

/** Matches the tokens that the SQL script lexer would split, such as `$1` and `1.5`. */
const WHOLE = /\$\d+|\d+\.\d+|`[^`]*`|(?<=[=(,] ?)-\d+(?:\.\d+)?/y;
const SESSION =
  /^(?:set (?!transaction)|show |deallocate |discard |select (?:\?$|version\(|@@))|\bpg_(?:catalog|type)\b/i;

export function sqlRequest(
  protocol: Dialect,
  sql: string,
  values: readonly SqlValue[],
  secrets: Secrets,
): Request {
  if (statements.size >= KEPT.statementsMax) statements.clear();
  const read = (): Statement => statementOf(sql, protocol);
  const statement = sql.length > KEPT.lengthMax ? read() : memoized(statements, `${protocol} ${sql}`, read);
  const { kind, access, action, isHousekeeping } = statement;
  const tokens = statement.tokens.map((token) => {
    const value = token.place === 0 ? undefined : values[token.place - 1];
    return value === undefined ? token : { text: literal(value), name: "", space: token.space, place: 0 };
  });
  const hidden = secretValues(tokens, access.writes.some(isSecretName));
  const body = joined(tokens, (token) =>
    hidden.has(token) ? `'${secrets.add(unquoted(token))}'` : token.text,
  );
  return { protocol, kind, summary: body, body, access, action, isHousekeeping };
}

const joined = (tokens: readonly Token[], show: (token: Token) => string): string =>
  tokens
    .map((token) => token.space + show(token))
    .join("")
    .trim();

function statementOf(sql: string, dialect: Dialect): Statement {
  const tokens = tokensOf(sql, dialect);
  const kind = joined(tokens, ({ text, name }) => (name === "" ? "?" : text))
    .replaceAll(/\?(?:, ?\?)+/g, "?")
    .replaceAll(/(\([^()]*\))(?:, ?\1)+/g, "$1")
    .replace(/(savepoint) \S+/i, "$1 ?");
  const access = accessOf(tokens);
  const isHousekeeping = access.writes.length === 0 && SESSION.test(kind);
  // Strip MySQL's `#` comments only for classification. `kind` must keep them, because saved plans identify
  // calls by `kind`.
  const code = dialect === "mysql" && sql.includes("#") ? tokensOf(sql, dialect, true) : tokens;
  const words = code.map(({ text, name }) => (name === "" ? "?" : text.toLowerCase()));
  return { tokens, kind, access, action: sqlAction(words, dialect), isHousekeeping };
}

function tokensOf(sql: string, dialect: Dialect, skipsHashComments = false): Token[] {
  const lexer = new Lexer(sql);
  lexer.hasEscapes = dialect === "mysql";
  const tokens: Token[] = [];
  let [end, marks] = [0, 0];
  for (let token = lexer.next(); token !== null; token = lexer.next()) {
    if (token.kind === "comment") continue;
    if (skipsHashComments && sql[token.start] === "#") {
      lexer.position = lexer.lineEnd(token.start);
      continue;
    }
    WHOLE.lastIndex = token.start;
    if (WHOLE.test(sql)) lexer.position = WHOLE.lastIndex;
    const space = token.start > end ? " " : "";
    const text = sql.slice(token.start, (end = lexer.position));
    const place = dialect === "mysql" && text === "?" ? ++marks : Number(/^\$(\d+)$/.exec(text)?.[1] ?? 0);
    const isString = token.kind === "quoted" && (dialect === "mysql" || !text.startsWith('"'));
    const isValue = place > 0 || isString || /^-?\d/.test(text);
    tokens.push({ text, name: isValue ? "" : text.replaceAll(/["`]/g, "").toLowerCase(), space, place });
  }
  return tokens;
}

function literal(value: SqlValue): string {
  return typeof value !== "string" || /^-?(?:0|[1-9]\d*)(?:\.\d+)?$/.test(value)
    ? String(value)
    : `'${value.replaceAll("'", "''")}'`;
}

const unquoted = ({ text }: Token): string => text.replaceAll(/^['"]|['"]$/g, "");

/**
 * Finds the values that follow a secret's name, or that are inserted into a column with such a name.
 *
 * @param isOfSecrets whether the statement writes to a table such as `tokens`, whose secret column may just
 * be called `value`
 */
function secretValues(tokens: readonly Token[], isOfSecrets: boolean): Set<Token> {
  const found = new Set<Token>();
  let columns: string[] = [];
  let [depth, listDepth, column, subject] = [0, -1, 0, ""];
  for (const [at, token] of tokens.entries()) {
    const { name, text } = token;
    if (name === "(" && depth++ === listDepth) column = 0;
    else if (name === ")") depth--;
    else if (name === "," && depth === listDepth + 1) column++;
    else if (name === "values") {
      const before = tokens.slice(0, at).map((each) => each.name);
      columns = before.slice(before.lastIndexOf("(") + 1, -1).filter((each) => each !== ",");
      listDepth = depth;
    } else if (name === "") {
      const owner = listDepth >= 0 ? (columns[column] ?? "") : subject;
      const isFencingToken = owner.endsWith("token") && /^\d+$/.test(text);
      const value = unquoted(token);
      // In a settings table, the secret's name is the preceding value: `('api_token', $1)`.
      const before = tokens[at - 1]?.name === "," ? tokens[at - 2] : undefined;
      const isBeside =
        isOfSecrets || (before?.name === "" && /^'\w+'$/.test(before.text) && isSecretName(before.text));
      const isNamed = owner === "identified" || (isSecret(owner, value) && !isFencingToken);
      if (isNamed || (isBeside && !owner.endsWith("id") && isRandom(value))) found.add(token);
    } else if (/^\w/.test(name)) {
      if (depth <= listDepth) listDepth = -1;
      if (tokens[at + 1]?.name !== "(" && name !== "by" && name !== "like") subject = name;
    }
  }
  return found;
}

function accessOf(tokens: readonly Token[]): CallAccess {
  const [reads, writes] = [new Set<string>(), new Set<string>()];
  const nameAt = (at: number): string => tokens[at]?.name ?? "";
  for (const [at, { name }] of tokens.entries()) {
    const table = nameAt(nameAt(at + 2) === "." ? at + 3 : at + 1);
    if (!/^\p{L}|^_/u.test(table)) continue;
    const isUpdate = name === "update" && !["for", "do", "key", "on"].includes(nameAt(at - 1));
    if (isUpdate || name === "into" || (name === "from" && nameAt(at - 1) === "delete")) writes.add(table);
    else if (name === "from" || name === "join") reads.add(table);
  }
  return { reads: [...reads], writes: [...writes] };
}

const NO_ROWS_TAG = /^(?:(?:INSERT|UPDATE|DELETE|MERGE) 0|OK, 0 affected)$/;

export class ResultRows {
  count = 0;
  /** True if an earlier statement of the same call may have changed something. */
  followsChange = false;
  private readonly kept: object[] = [];

  add(columns: readonly string[], values: readonly unknown[]): void {
    if (this.count++ < ROWS_MAX)
      this.kept.push(Object.fromEntries(values.map((value, at) => [columns[at] ?? at + 1, value])));
  }

  /** @param tag the summary to use if there are no rows */
  answer(status: string, tag: string): CallAnswer {
    if (this.count === 0) {
      const answer = success(status, status === "SELECT" ? "no rows" : tag);
      const isEmpty = status === "SELECT" || NO_ROWS_TAG.test(tag);
      return isEmpty && !this.followsChange ? { ...answer, noChange: "no-match" } : answer;
    }
    const body =
      this.kept.map((row) => JSON.stringify(row)).join("\n") + (this.count > ROWS_MAX ? "\n…" : "");
    return { ...success(status, this.count === 1 ? body : `${this.count} rows: ${body}`), body };
  }
}

/** Converts the text to a number if the conversion is lossless. */
export const numberOrText = (text: string): SqlValue =>
  String(Number(text)) === text && text !== "NaN" ? Number(text) : text;

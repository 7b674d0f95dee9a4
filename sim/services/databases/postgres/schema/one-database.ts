/** Adapts schema statements to a simulated machine, which has a single database and no tablespaces. */
import { Lexer } from "../../sql/lexer.ts";
import type { Statement } from "../../sql/split-sql.ts";

/** Whether a statement creates, drops or moves a database or a tablespace. */
export function isAboutStorage({ words }: Statement): boolean {
  const [verb, object] = words;
  if (object === "tablespace") return true;
  if (object !== "database") return false;
  if (verb === "create" || verb === "drop") return true;
  return words.includes("tablespace") || !words.some((word) => ["set", "reset", "owner"].includes(word));
}

/** Returns the statement's SQL with the database name replaced by the simulated machine's. */
export function onOwnDatabase({ sql, words }: Statement, name = "postgres"): string {
  if (!["alter", "comment", "grant", "revoke"].includes(words[0] ?? "") || !words.includes("database"))
    return sql;
  const lexer = new Lexer(sql);
  let before = "";
  for (let token = lexer.next(); token !== null; token = lexer.next()) {
    const text = sql.slice(token.start, token.end).toLowerCase();
    // `TO` and `FROM` are not names. They follow the word `database` if a table has that name.
    const isName = (token.kind === "word" || token.kind === "quoted") && text !== "to" && text !== "from";
    if (isName && /^(?: alter|.* on| alter (?:role|user) .* in) database$/s.test(before)) {
      return `${sql.slice(0, token.start)}${name}${sql.slice(token.end)}`;
    }
    if (token.kind !== "comment") before += ` ${text}`;
  }
  return sql;
}

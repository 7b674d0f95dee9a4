/** Runs an invariant's SQL query on PGlite or on an installed PostgreSQL server. */
import { numberIfExact } from "../../stores/numbers.ts";
import { columnsOf, errorIn, message, type Message, messagesOf, rowsOf } from "./wire.ts";

const TYPES = { boolean: 16, json: [114, 3802], number: [20, 21, 23, 700, 701, 1700] };

export function queryPostgres(exchange: (messages: Buffer) => Uint8Array, sql: string): object[] {
  const answer = messagesOf(exchange(message("Q", sql)));
  const error = errorIn(answer);
  if (error !== null) throw new Error(error.text);
  const at = answer.findLastIndex(({ type }) => type === "T");
  if (at < 0) throw new Error("expected a query that returns rows");
  const columns = columnsOf((answer[at] as Message).body);
  return rowsOf(answer.slice(at)).map((row) =>
    Object.fromEntries(columns.map(({ name, type }, index) => [name, valueOf(row[index] ?? null, type)])),
  );
}

function valueOf(text: string | null, type: number): unknown {
  if (text === null) return null;
  if (type === TYPES.boolean) return text === "t";
  if (TYPES.json.includes(type)) return JSON.parse(text);
  return TYPES.number.includes(type) ? numberIfExact(text) : text;
}

/** One query of an invariant, for PGlite and for the installed PostgreSQL. */
import { message, type Message, messagesOf, rowsOf, textsOf } from "../postgres/protocol.ts";
import { numberIfExact } from "./numbers.ts";

const TYPES = { boolean: 16, json: [114, 3802], number: [20, 21, 23, 700, 701, 1700] };
/** What follows the name of a column in its description. */
const COLUMN = { bytes: 18, typeAt: 6 };

export function queryPostgres(exchange: (messages: Buffer) => Uint8Array, sql: string): object[] {
  const answer = messagesOf(exchange(message("Q", sql)));
  const error = answer.find(({ type }) => type === "E");
  if (error !== undefined)
    throw new Error(
      error.body
        .toString()
        .split("\0")
        .find((field) => field.startsWith("M"))
        ?.slice(1),
    );
  const at = answer.findLastIndex(({ type }) => type === "T");
  if (at < 0) throw new Error("expected a query that returns rows");
  const columns = columnsOf(answer[at] as Message);
  return rowsOf(answer.slice(at)).map((row) =>
    Object.fromEntries(columns.map(({ name, type }, index) => [name, valueOf(row[index] ?? null, type)])),
  );
}

function columnsOf({ body }: Message): { readonly name: string; readonly type: number }[] {
  let left = body.subarray(2);
  return Array.from({ length: body.readInt16BE() }, () => {
    const [[name = ""], rest] = textsOf(left, 1);
    left = rest.subarray(COLUMN.bytes);
    return { name, type: rest.readInt32BE(COLUMN.typeAt) };
  });
}

function valueOf(text: string | null, type: number): unknown {
  if (text === null) return null;
  if (type === TYPES.boolean) return text === "t";
  if (TYPES.json.includes(type)) return JSON.parse(text);
  return TYPES.number.includes(type) ? numberIfExact(text) : text;
}

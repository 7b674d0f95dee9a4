/** One query of an invariant, in MySQL's text protocol. */
import type { Connection } from "../installed/server-process.ts";
import { payloadsOf, quoted, runScripts } from "../installed/servers/mysql-client.ts";
import { numberIfExact } from "./numbers.ts";

const NUMBER_TYPES = new Set([0, 1, 2, 3, 4, 5, 8, 9, 13, 246]);
const [OK, NULL, EOF] = [0, 0xfb, 0xfe];
/** How many bytes of a length follow its first. */
const LENGTH_BYTES: Readonly<Record<number, number>> = { 0xfc: 2, 0xfd: 3, 0xfe: 8 };
/** The place of a column's name among the texts of its description, and of its type from the end. */
const COLUMN = { name: 4, type: -6 };

const isEof = (payload: Buffer): boolean => payload[0] === EOF && payload.length < 9;

export function queryMysql(connection: Connection, database: string, sql: string): object[] {
  let answer: Buffer = Buffer.alloc(0);
  const keeping: Connection = { ask: (...args) => (answer = connection.ask(...args)), close() {} };
  const error = runScripts(keeping, [`use ${quoted(database)}`, sql], true);
  if (error !== null) throw new Error(error);
  const [head, ...payloads] = payloadsOf(answer);
  if (head === undefined || head[0] === OK) throw new Error("expected a query that returns rows");
  const columns = payloads.slice(0, payloads.findIndex(isEof)).map((payload) => ({
    name: String(textsOf(payload, COLUMN.name + 1).at(-1)),
    isNumber: NUMBER_TYPES.has(payload.at(COLUMN.type) as number),
  }));
  const rows = payloads.slice(columns.length + 1);
  return rows
    .slice(0, rows.findIndex(isEof))
    .map((row) =>
      Object.fromEntries(
        textsOf(row, columns.length).map((text, at) => [
          columns[at]?.name,
          text !== null && columns[at]?.isNumber ? numberIfExact(text) : text,
        ]),
      ),
    );
}

function textsOf(payload: Buffer, count: number): (string | null)[] {
  let at = 0;
  return Array.from({ length: count }, () => {
    const first = payload.readUInt8(at++);
    if (first === NULL) return null;
    const size = LENGTH_BYTES[first] ?? 0;
    const length = size === 0 ? first : payload.readUIntLE(at, Math.min(size, 6));
    at += size + length;
    return payload.toString("utf8", at - length, at);
  });
}

/** One query of an invariant, in MySQL's text protocol. */
import { Fields } from "../../wire/input.ts";
import { cellOf, columnOf, EOF, OK } from "../../wire/mysql.ts";
import type { Connection } from "../installed/server-process.ts";
import { payloadsOf, quoted, runScripts } from "../installed/servers/mysql-client.ts";
import { numberIfExact } from "./numbers.ts";

const NUMBER_TYPES = new Set([0, 1, 2, 3, 4, 5, 8, 9, 13, 246]);

const isEof = (payload: Buffer): boolean => payload[0] === EOF && payload.length < 9;

export function queryMysql(connection: Connection, database: string, sql: string): object[] {
  let answer: Buffer = Buffer.alloc(0);
  const keeping: Connection = { ask: (...args) => (answer = connection.ask(...args)), close() {} };
  const error = runScripts(keeping, [`use ${quoted(database)}`, sql], true);
  if (error !== null) throw new Error(error);
  const [head, ...payloads] = payloadsOf(answer);
  if (head === undefined || head[0] === OK) throw new Error("expected a query that returns rows");
  const columns = payloads.slice(0, payloads.findIndex(isEof)).map((payload) => columnOf(payload));
  const rows = payloads.slice(columns.length + 1);
  return rows.slice(0, rows.findIndex(isEof)).map((row) => {
    const fields = new Fields(row);
    return Object.fromEntries(columns.map(({ name, type }) => [name, valueOf(cellOf(fields), type)]));
  });
}

function valueOf(cell: Buffer | null, type: number): unknown {
  return cell && (NUMBER_TYPES.has(type) ? numberIfExact(cell.toString()) : cell.toString());
}

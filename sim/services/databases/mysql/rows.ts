/**
 * Encodes MariaDB or MySQL rows losslessly as text, and builds the SQL that selects, deletes and inserts
 * them.
 */
import type { Data } from "../../../engine/contract/history.ts";
import { numberIfExact } from "../../stores/numbers.ts";
import { quoted } from "./client.ts";
import { contentOf, jsonOrText } from "../../stores/store.ts";

export type Cells = readonly (string | null)[];

/** How a type's values are selected without loss, written back, and shown. */
interface Encoding {
  readonly types: RegExp;
  select(column: string): string;
  literal(cell: string): string;
  value(cell: string): Data;
}

export interface Column extends Encoding {
  readonly name: string;
  readonly isKey: boolean;
  readonly isGenerated: boolean;
  /**
   * Whether the column can be used in lookups: its values are short, equal their own literals, and read the
   * same in every session.
   */
  readonly isComparable: boolean;
}

const hexOf = (text: string): string => `x'${Buffer.from(text).toString("hex")}'`;
export const textLiteral = (text: string): string => `_utf8mb4 ${hexOf(text)}`;
const TEXT = { select: (column: string) => `convert(${column} using utf8mb4)`, literal: textLiteral };
const ENCODINGS: readonly Encoding[] = [
  // Convert a float to a double, because a float is printed with only six digits.
  { types: /^float/, select: (column) => `${column} + 0e0`, literal: String, value: Number },
  {
    types: /^(?:(?:tiny|small|medium|big)?int|bit|decimal|double|year) /,
    select: (column) => `${column} + 0`,
    literal: String,
    value: numberIfExact,
  },
  {
    types: /^\w*(?:binary|blob|geom\w+|point|linestring|polygon|vector) /,
    select: (column) => `hex(${column})`,
    literal: (cell) => `x'${cell}'`,
    value: (cell) => (cell.length <= 64 ? cell.toLowerCase() : contentOf(Buffer.from(cell, "hex"))),
  },
  // MariaDB stores JSON as `longtext` with the `utf8mb4_bin` collation.
  { types: /^json|^longtext utf8mb4_bin/, ...TEXT, value: jsonOrText },
  { types: /^(?:datetime|timestamp)/, ...TEXT, value: (cell) => cell.replace(" ", "T") },
  { types: /^/, ...TEXT, value: String },
];

/** @param type the data type and the collation, with a space between them */
export const encodingOf = (type: string): Encoding =>
  ENCODINGS.find(({ types }) => types.test(type)) as Encoding;

export const placeOf = ([database, table]: Cells): string =>
  `${quoted(database ?? "")}.${quoted(table ?? "")}`;

export const selectionOf = (place: string, columns: readonly Column[]): string =>
  `select ${columns.map((column) => column.select(quoted(column.name))).join()} from ${place}`;

/** The `information_schema` table types that hold rows. */
export const TABLE_TYPES = { plain: "BASE TABLE", versioned: "SYSTEM VERSIONED" };
/**
 * A condition on `information_schema.columns` for the two columns in which MariaDB stores when a row version
 * was valid.
 */
export const IS_PERIOD = "ifnull(generation_expression, '') in ('ROW START', 'ROW END')";

/**
 * A subquery that hashes all rows of a table. `CHECKSUM TABLE` is too weak for this: it adds up CRCs of rows
 * without separating their columns, so it misses `SET b = a, a = ''`, and often misses two rows that swap a
 * value.
 */
export function fingerprintOf(place: string, columns: readonly Pick<Column, "name" | "select">[]): string {
  const cells = columns.map((column) => `quote(cast(${column.select(quoted(column.name))} as binary))`);
  const hash = `cast(conv(left(sha2(concat(${cells.join()}), 256), 15), 16, 10) as unsigned)`;
  // A row larger than `max_allowed_packet` hashes to NULL. It gets a unique value instead, so it always
  // counts as changed.
  return `(select ifnull(sum(ifnull(${hash}, uuid_short())), 0) from ${place})`;
}

/**
 * Builds a WHERE condition that can use an index. It also matches values that the collation treats as equal.
 */
export function lookupOf(columns: readonly Column[], cells: Cells): string {
  const conditions = columns.map((column, index) => {
    const cell = cells[index] ?? null;
    return `${quoted(column.name)} <=> ${cell === null ? "null" : column.literal(cell)}`;
  });
  return conditions.join(" and ");
}

type Row = readonly (readonly [Column, string | null])[];

export function cellsOf(columns: readonly Column[], stored: string): Row {
  const cells = JSON.parse(stored) as Cells;
  return columns.map((column, index) => [column, cells[index] ?? null]);
}

export function deletion(place: string, row: Row): string {
  const key = row.filter(([{ isKey }]) => isKey);
  // Without a primary key, compare the bytes, since two rows may differ only in ways that the collation
  // ignores.
  const conditions =
    key.length > 0
      ? key.map(([column, cell]) => `${quoted(column.name)} = ${column.literal(cell ?? "")}`)
      : row
          .map(
            ([column, cell]) =>
              `cast(${column.select(quoted(column.name))} as binary) <=> ${cell === null ? "null" : hexOf(cell)}`,
          )
          .concat(row.flatMap(([column, cell]) => (column.isComparable ? lookupOf([column], [cell]) : [])));
  return `delete from ${place} where ${conditions.join(" and ")} limit 1`;
}

export function insertion(place: string, row: Row): string {
  const written = row.filter(([{ isGenerated }]) => !isGenerated);
  const values = written.map(([column, cell]) => (cell === null ? "null" : column.literal(cell)));
  return `insert into ${place} (${written.map(([{ name }]) => quoted(name)).join()}) values (${values.join()})`;
}

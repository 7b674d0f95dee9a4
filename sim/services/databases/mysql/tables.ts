/**
 * Keeps a snapshot of a MariaDB or MySQL server's tables up to date. Hashes show which small tables have
 * changed, and those are reread. In large tables, only the rows that `writes.ts` finds are reread.
 */
import { type ServerAccess, UnavailableError } from "../../backends/store-access.ts";
import { Snapshot } from "../../stores/store.ts";
import { logIn, resultOf, runScript } from "./client.ts";
import { MysqlHistory } from "./history.ts";
import {
  type Cells,
  cellsOf,
  type Column,
  encodingOf,
  fingerprintOf,
  IS_PERIOD,
  placeOf,
  selectionOf,
  TABLE_TYPES,
  textLiteral,
} from "./rows.ts";
import { type MysqlTables, MysqlWrites } from "./writes.ts";

export const SQL_MODE = "set sql_mode = 'NO_AUTO_VALUE_ON_ZERO'";
const SETTINGS = `${SQL_MODE}, time_zone = '+00:00', autocommit = 1, foreign_key_checks = 0, lock_wait_timeout = 0,
  innodb_lock_wait_timeout = 0; set session transaction isolation level read committed /*!80000 ; set information_schema_stats_expiry = 0 */`;
export const OF_USERS = "table_schema not in ('mysql', 'sys', 'information_schema', 'performance_schema')";
export const TABLES = `from information_schema.tables where ${OF_USERS} and table_type in ('${TABLE_TYPES.plain}', '${TABLE_TYPES.versioned}')`;
const UNKNOWN_COLUMN = /^error 1054:/;
const COMPARABLE = /^(?:(?:tiny|small|medium|big)?int|decimal|(?:var)?(?:char|binary)|date(?:time)?|uuid) /;
const LOCKED = /^error (?:1040|1205|1213):/;

export interface WatchedTables extends Omit<MysqlTables, "read"> {
  readonly writes: MysqlWrites;
  readonly history: MysqlHistory;
  /**
   * The name under which a table's changes are reported. It has a database prefix unless it is in the
   * machine's main database.
   */
  readonly tableName: (names: Cells) => string;
  readonly listTables: () => Cells[];
  readonly update: () => void;
}

export function watchTables(access: ServerAccess): WatchedTables {
  const snapshot = new Snapshot();
  const checksums = new Map<string, string | null | undefined>();
  const fingerprints = new Map<string, string>();
  const columnsAt = new Map<string, readonly Column[]>();
  const writes = new MysqlWrites({ run, snapshot, columnsAt, read });
  const history = new MysqlHistory({ run, columnsAt });
  const tableName = ([database, name]: Cells): string =>
    database === access.database ? `${name}` : `${database}.${name}`;

  /**
   * Runs scripts. An error closes the connection, causing a rollback. @returns the rows of the last script's
   * first statement
   */
  function run(...scripts: readonly string[]): Cells[] {
    return access.use((ask, isNew) => {
      const refusal = isNew ? logIn({ ask }, true) : null;
      if (refusal !== null) throw new UnavailableError(refusal);
      let rows: Cells[] = [];
      for (const script of [...(isNew ? [SETTINGS] : []), ...scripts].filter((each) => each !== "")) {
        const { answer, error } = runScript({ ask }, script, true);
        if (error !== null) throw new (LOCKED.test(error) ? UnavailableError : Error)(error);
        rows = resultOf(answer)?.rows ?? [];
      }
      return rows;
    });
  }

  function read(names: Cells): void {
    const [place, [database, name]] = [placeOf(names), names as readonly [string, string]];
    const described =
      run(`select column_name, concat(data_type, ' ', ifnull(collation_name, '')), column_key, extra, ${IS_PERIOD}
      from information_schema.columns where table_schema = ${textLiteral(database)} and table_name = ${textLiteral(name)}
      order by ordinal_position`);
    const period = described.filter((cells) => cells[4] === "1");
    const columns = described
      .filter((cells) => !period.includes(cells))
      .map(([column, type, key, extra]) => ({
        ...encodingOf(type ?? ""),
        name: column as string,
        isKey: key === "PRI",
        isComparable: COMPARABLE.test(type ?? ""),
        isGenerated: /(?:VIRTUAL|STORED) GENERATED/.test(extra ?? ""),
      }));
    const rows = run(selectionOf(place, columns));
    const fingerprint = run(`select ${fingerprintOf(place, columns)}`)[0]?.[0] ?? "";
    columnsAt.set(place, columns);
    // History can be restored only if it is versioned by timestamps. The server rejects inserted history with
    // transaction ids.
    if (names[2] === TABLE_TYPES.versioned && period.every(([, type]) => type?.startsWith("timestamp")))
      history.remember(
        place,
        fingerprint,
        period.map(([column]) => column as string),
      );
    fingerprints.set(place, fingerprint);
    snapshot.update(place, {
      stored: rows.map((cells) => JSON.stringify(cells)),
      describe: (stored) => ({
        table: tableName(names),
        row: Object.fromEntries(
          cellsOf(columns, stored).map(([column, cell]) => [
            column.name,
            cell === null ? null : column.value(cell),
          ]),
        ),
        keyFields: columns.filter(({ isKey }) => isKey).map((column) => column.name),
      }),
    });
  }

  const listTables = (): Cells[] =>
    run(`select table_schema, table_name, table_type ${TABLES} order by 1, 2`);

  /** Returns the tables whose row hash has not changed since they were last read. */
  function unchangedAmong(places: readonly string[]): Set<string> {
    if (places.length === 0) return new Set();
    // For a table that was empty (fingerprint 0), count the rows, which is quicker than hashing them.
    const queries = places.map((place) =>
      fingerprints.get(place) === "0"
        ? `(select count(*) from ${place})`
        : fingerprintOf(place, columnsAt.get(place) ?? []),
    );
    try {
      const [now = []] = run(`select ${queries.map((query) => `${query} as f`).join()}`);
      return new Set(places.filter((place, index) => now[index] === fingerprints.get(place)));
    } catch (error) {
      if (UNKNOWN_COLUMN.test((error as Error).message)) return new Set();
      throw error;
    }
  }

  function update(): void {
    const tables = listTables();
    for (const place of checksums.keys()) if (writes.has(place)) checksums.delete(place);
    const isIntact = writes.update();
    const others = tables.filter((names) => !writes.has(placeOf(names)));
    const sums = others.length === 0 ? [] : run(`checksum table ${others.map(placeOf).join()}`);
    // A fingerprint covers only the known columns, so the checksum is needed to notice new ones.
    const hasSameSum = (place: string, index: number): boolean =>
      sums[index]?.[1] !== null && sums[index]?.[1] === checksums.get(place) && snapshot.places.has(place);
    const unchanged = unchangedAmong(others.map(placeOf).filter(hasSameSum));
    others.forEach((names, index) => {
      if (!unchanged.has(placeOf(names))) read(names);
      checksums.set(placeOf(names), sums[index]?.[1]);
    });
    snapshot.keepOnly(tables.map(placeOf));
    if (!isIntact) writes.begin(tables);
  }

  return { run, snapshot, columnsAt, writes, history, tableName, listTables, update };
}

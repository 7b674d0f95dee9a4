/**
 * Tracks data changes in MariaDB or MySQL. Hashes show which small tables have changed, and those are reread. In large tables,
 * only the rows that `writes.ts` finds are reread.
 */
import { logIn, quoted, resultOf, runScript } from "./client.ts";
import { type ServerAccess, UnavailableError } from "../../backends/store-access.ts";
import {
  type Cells,
  cellsOf,
  type Column,
  deletion,
  encodingOf,
  fingerprintOf,
  insertion,
  IS_PERIOD,
  placeOf,
  selectionOf,
  TABLE_TYPES,
  textLiteral,
} from "./rows.ts";
import { MysqlHistory } from "./history.ts";
import { MysqlWrites, OWN_TRIGGER } from "./writes.ts";
import { Snapshot, type Store, undoSteps } from "../../stores/store.ts";

const SQL_MODE = "set sql_mode = 'NO_AUTO_VALUE_ON_ZERO'";
const SETTINGS = `${SQL_MODE}, time_zone = '+00:00', autocommit = 1, foreign_key_checks = 0, lock_wait_timeout = 0,
  innodb_lock_wait_timeout = 0; set session transaction isolation level read committed /*!80000 ; set information_schema_stats_expiry = 0 */`;
const OF_USERS = "table_schema not in ('mysql', 'sys', 'information_schema', 'performance_schema')";
const TABLES = `from information_schema.tables where ${OF_USERS} and table_type in ('${TABLE_TYPES.plain}', '${TABLE_TYPES.versioned}')`;
const ALL_TABLES = `select table_schema, table_name, table_type from information_schema.tables
  where table_schema not in ('information_schema', 'performance_schema') and table_type not in ('VIEW', 'SEQUENCE') order by 1, 2`;
/** The tables that MariaDB, MySQL and this module keep in the schemas `mysql` and `sys`. */
const SYSTEM_TABLE =
  /^(?:(?:cache_sim|gtid|help|innodb|ndb|replication|slave)_\w+|time_zone\w*|\w+_priv|(?:column|index|table)_stats|(?:engine|server)_cost|(?:general|slow)_log|component|db|default_roles|event|func|global_grants|host|password_history|plugin|proc|role_edges|roles_mapping|servers|sys_config|transaction_registry|user)$/;
const UNKNOWN_COLUMN = /^error 1054:/;
const COUNTERS = `select table_schema, table_name, auto_increment ${TABLES} and auto_increment is not null order by 1, 2`;
const TRIGGERS = `select trigger_schema, event_object_table, trigger_name, action_timing, event_manipulation, action_statement,
  sql_mode from information_schema.triggers where trigger_schema <> 'sys' and instr(trigger_name, '${OWN_TRIGGER}') <> 1
  order by action_order`;
const COMPARABLE = /^(?:(?:tiny|small|medium|big)?int|decimal|(?:var)?(?:char|binary)|date(?:time)?|uuid) /;
const LOCKED = /^error (?:1040|1205|1213):/;
const ID_MAX: Readonly<Record<string, number>> = { tinyint: 127, smallint: 32_767, mediumint: 8_388_607 };

export function openMysql(access: ServerAccess): Store {
  const snapshot = new Snapshot();
  const checksums = new Map<string, string | null | undefined>();
  const fingerprints = new Map<string, string>();
  const columnsAt = new Map<string, readonly Column[]>();
  const writes = new MysqlWrites({ run, snapshot, columnsAt, read });
  const history = new MysqlHistory({ run, columnsAt });
  const tableName = ([database, name]: Cells): string =>
    database === access.database ? `${name}` : `${database}.${name}`;

  /** Runs scripts. An error closes the connection, causing a rollback. @returns the rows of the last script's first statement */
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
    // History can be restored only if it is versioned by timestamps. The server rejects inserted history with transaction ids.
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
  const setCounter = (names: Cells, next: unknown): string =>
    `alter table ${placeOf(names)} auto_increment = ${String(next)};`;

  /** Returns the tables whose row hash has not changed since they were last read. */
  function unchangedAmong(places: readonly string[]): Set<string> {
    if (places.length === 0) return new Set();
    // Many tables are empty, and their fingerprint of 0 is quicker to check with a count.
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

  return {
    version: () => access.trafficCount(),
    ...snapshot.readers(update),
    uncaptured() {
      const captured = new Set(listTables().map(placeOf));
      return run(ALL_TABLES).flatMap((names) => {
        const [database, name, type] = names;
        if (captured.has(placeOf(names)))
          return type === TABLE_TYPES.versioned ? `the history of table ${tableName(names)}` : [];
        const isSystem = (database === "mysql" || database === "sys") && SYSTEM_TABLE.test(name ?? "");
        return isSystem ? [] : `table ${tableName(names)}`;
      });
    },
    undo(changes) {
      const steps = undoSteps(changes);
      const statements = [...steps].flatMap(([place, { added, removed }]) => {
        const columns = columnsAt.get(place) ?? [];
        return [
          ...added.map((stored) => deletion(place, cellsOf(columns, stored))),
          ...removed.map((stored) => insertion(place, cellsOf(columns, stored))),
        ];
      });
      // Drop the user's triggers during the undo and recreate them afterwards, since no setting disables them.
      const dropped: string[] = [];
      try {
        for (const trigger of run(TRIGGERS).filter((names) => steps.has(placeOf(names)))) {
          const [database = "", , name = "", timing, event, body, mode] = trigger as readonly string[];
          const qualified = placeOf([database, name]);
          run(`drop trigger ${qualified}`);
          const creation = `create trigger ${qualified} ${timing} ${event} on ${placeOf(trigger)} for each row ${body}`;
          dropped.push(`set sql_mode = '${mode}'; use ${quoted(database)}`, creation, SQL_MODE);
        }
        run(`begin; ${statements.join(";")}`);
        for (const place of steps.keys()) history.restore(place);
        run("commit");
      } finally {
        if (dropped.length > 0) run(...dropped);
      }
    },
    load(tablesOf) {
      const changes = [...tablesOf("mysql")].flatMap(([name, rows]) => {
        const place = placeOf([access.database ?? "", name]);
        return snapshot.places.has(place) ? snapshot.changesSince(place, rows) : [];
      });
      if (changes.length > 0) this.undo(changes);
    },
    save() {
      const tables = listTables();
      const known = new Set(tables.map(placeOf));
      // Install the logging triggers here. A run that never calls `save` reads the tables only twice, and needs no triggers.
      writes.begin(tables);
      const counters = new Map(run(COUNTERS).map((names) => [placeOf(names), names[2]]));
      return (undoAll) => {
        undoAll();
        const created = listTables().filter((names) => !known.has(placeOf(names)));
        run(created.map((names) => `drop table ${placeOf(names)};`).join(""));
        const moved = run(COUNTERS).filter(
          (names) => (counters.get(placeOf(names)) ?? names[2]) !== names[2],
        );
        run(moved.map((names) => setCounter(names, counters.get(placeOf(names)))).join(""));
        if (!writes.wasLocked) return;
        update();
        writes.begin(listTables());
      };
    },
    separateIds(claim) {
      const typed = run(`select table_schema, table_name, data_type from information_schema.columns
        where ${OF_USERS} and extra like '%auto_increment%'`);
      const limits = new Map(typed.map((names) => [placeOf(names), ID_MAX[names[2] ?? ""]]));
      const moves = run(COUNTERS).map((names) => {
        const first = claim(Number(names[2]), limits.get(placeOf(names)) ?? 2 ** 31 - 1);
        return first === null ? "" : setCounter(names, first);
      });
      run(moves.join(""));
    },
  };
}

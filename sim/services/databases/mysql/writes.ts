/**
 * Finds the rows of large InnoDB tables that may have changed. Triggers log each written row's key in the
 * same transaction. Foreign key cascades fire no trigger, so we follow them in our copy of the rows. Neither
 * do `TRUNCATE` and other DDL, which we detect by a change in the table's id or definition.
 */
import { groupBy, memoized } from "../../../engine/kernel/collections.ts";
import { quoted } from "./client.ts";
import { UnavailableError } from "../../backends/store-access.ts";
import { batchesOf, isLarge, KeyedRows } from "../../stores/keyed-rows.ts";
import { type Cells, type Column, lookupOf, placeOf, selectionOf } from "./rows.ts";
import type { Rows, Snapshot } from "../../stores/store.ts";

export const OWN_TRIGGER = "cache_sim_";
const LOG = "mysql.cache_sim_log";
/** The log table has no AUTO_INCREMENT column, which would make a statement lock the whole log. */
const CREATE_LOG = `create table if not exists ${LOG}
  (id bigint unsigned primary key, table_number int, kind int, row_key mediumblob) engine = InnoDB`;
/**
 * The kinds of logged write: to plain values only, to the row's keys (or a delete), or to a value that
 * foreign keys reference.
 */
const KIND = { values: 0, links: 1, referenced: 2 };
/**
 * Lists the columns of all foreign keys. We join the result with that of `CASCADING` in JavaScript, since the
 * server joins `information_schema` views slowly.
 */
const FOREIGN_KEYS = `select table_schema, table_name, constraint_name, referenced_table_schema, referenced_table_name, column_name,
  referenced_column_name from information_schema.key_column_usage where referenced_table_name is not null order by ordinal_position`;
const CASCADING = `select constraint_schema, table_name, constraint_name, delete_rule from information_schema.referential_constraints
  where delete_rule in ('CASCADE', 'SET NULL') or update_rule in ('CASCADE', 'SET NULL')`;
/** A placeholder for a non-ASCII value, which only the server's collation can compare. */
const UNKNOWN = "?";

interface Cascade {
  readonly child: string;
  readonly parent: string;
  readonly columns: Cells;
  readonly referenced: Cells;
  readonly setsNull: boolean;
  readonly childValue: (stored: string) => string;
  readonly parentValue: (stored: string) => string;
}

interface Tracked {
  readonly place: string;
  readonly names: Cells;
  readonly key: readonly Column[];
  readonly signature: string | undefined;
}

export interface MysqlTables {
  readonly run: (...scripts: readonly string[]) => Cells[];
  readonly snapshot: Snapshot;
  readonly columnsAt: ReadonlyMap<string, readonly Column[]>;
  readonly read: (names: Cells) => void;
}

export class MysqlWrites {
  /** Whether the last `begin` failed to track any table because a client held a lock. */
  wasLocked = false;
  private readonly tables: MysqlTables;
  /** The tracked tables. The log table refers to them by their index in this list. */
  private tracked: Tracked[] = [];
  private cascades: Cascade[] = [];
  private hasTriggers = false;
  private idView = "";
  /** InnoDB's id for each table as of the last read, keyed by qualified table name. */
  private ids = new Map<string, string>();

  constructor(tables: MysqlTables) {
    this.tables = tables;
  }

  has(place: string): boolean {
    return this.tracked.some((table) => table.place === place);
  }

  /** Starts tracking the large tables, unless a client holds a lock. The snapshot must be up to date. */
  begin(all: readonly Cells[]): void {
    const { run, snapshot } = this.tables;
    const large = [...snapshot.places].flatMap(([place, rows]) =>
      rows instanceof KeyedRows || isLarge(rows) ? place : [],
    );
    if (large.length === 0 && !this.hasTriggers) return;
    this.tracked = [];
    try {
      const old = run(
        `select trigger_schema, trigger_name from information_schema.triggers where instr(trigger_name, '${OWN_TRIGGER}') = 1`,
      );
      run(...old.map((names) => `drop trigger ${placeOf(names)}`), CREATE_LOG, `delete from ${LOG}`);
      this.hasTriggers = true;
      this.idView = run("select version()")[0]?.[0]?.includes("MariaDB")
        ? "innodb_sys_tables"
        : "innodb_tables";
      this.ids = this.readIds();
      this.cascades = this.readCascades();
      const canTrack = (place: string): boolean => this.ids.has(place) && this.keyAt(place).length > 0;
      const wanted = new Set(
        large
          .map((place) => this.withAncestors(place))
          .filter((family) => family.every(canTrack))
          .flat(),
      );
      const tracked = all
        .map((names) => ({ names, place: placeOf(names) }))
        .filter(({ place }) => wanted.has(place))
        .map(({ names, place }) => ({
          names,
          place,
          key: this.keyAt(place),
          signature: this.signatureOf(place),
        }));
      run(...tracked.flatMap((table, number) => this.triggersOf(table, number)));
      for (const table of tracked) this.rowsOf(table);
      this.tracked = tracked;
      this.wasLocked = false;
    } catch (error) {
      if (!(error instanceof UnavailableError)) throw error;
      this.wasLocked = true;
    }
  }

  /**
   * Updates the snapshot of the tracked tables. @returns false if a table definition has changed, which ends
   * the tracking
   */
  update(): boolean {
    if (this.tracked.length === 0) return true;
    const { run, snapshot, columnsAt, read } = this.tables;
    const ids = this.readIds();
    if (
      this.tracked.some(({ place, signature }) => !ids.has(place) || this.signatureOf(place) !== signature)
    ) {
      this.tracked = [];
      return false;
    }
    const logged = run(`select id, table_number, kind, row_key from ${LOG} order by id`);
    const { keys, whole } = this.suspectsOf(logged);
    // Do all reads that can fail on a lock before changing the snapshot, since a retry needs the old parent
    // rows to find their children.
    const found = this.tracked.flatMap((table) => {
      if (whole.has(table) || ids.get(table.place) !== this.ids.get(table.place)) {
        whole.add(table);
        run(`select 1 from ${table.place} limit 1`);
        return [];
      }
      return batchesOf(keys.get(table) ?? []).map((batch) => {
        const lookups = batch.map((key) => `(${lookupOf(table.key, JSON.parse(key) as Cells)})`);
        const rows = run(
          `${selectionOf(table.place, columnsAt.get(table.place) ?? [])} where ${lookups.join(" or ")}`,
        );
        return { table, batch, stored: rows.map((cells) => JSON.stringify(cells)) };
      });
    });
    for (const { names } of whole) read(names);
    for (const { table, batch, stored } of found)
      snapshot.noteReplaced(table.place, this.rowsOf(table).replace(batch, stored), stored);
    this.ids = ids;
    // Delete log entries by id, because a table scan would block on the entries of open transactions.
    if (logged.length > 0)
      run(`begin; ${logged.map(([id]) => `delete from ${LOG} where id = ${id};`).join("")} commit`);
    return true;
  }

  /**
   * Returns the keys of rows that may have changed, directly or through a cascade, and the tables that must
   * be reread entirely.
   */
  private suspectsOf(logged: readonly Cells[]): { keys: Map<Tracked, Set<string>>; whole: Set<Tracked> } {
    const [keys, whole, followed] = [new Map<Tracked, Set<string>>(), new Set<Tracked>(), new Set<string>()];
    const queue = logged.map(([, number, kind, key]) => ({
      table: this.tracked[Number(number)] as Tracked,
      kind: Number(kind),
      key: JSON.stringify(
        (key ?? "").split(",").map((hex) => (hex === "-" ? null : Buffer.from(hex, "hex").toString())),
      ),
    }));
    for (const { table, kind, key } of queue) {
      memoized(keys, table, () => new Set<string>()).add(key);
      const visit = `${table.place} ${kind} ${key}`;
      if (kind === KIND.values || followed.has(visit)) continue;
      followed.add(visit);
      for (const { parent, child: place, columns, setsNull, childValue, parentValue } of this.cascades) {
        const child = parent === table.place ? this.tracked.find((each) => each.place === place) : undefined;
        if (child === undefined) continue;
        const isInKey = child.key.some(({ name }) => columns.includes(name));
        const values = this.rowsOf(table).withKey(key).map(parentValue);
        const hasLostKeys = kind === KIND.referenced || (setsNull && isInKey);
        if (hasLostKeys || values.includes(UNKNOWN)) {
          if (!whole.has(child))
            for (const each of this.tracked)
              if (this.withAncestors(each.place).includes(place)) whole.add(each);
          continue;
        }
        const rows = this.rowsOf(child);
        for (const value of values.length === 0 ? [] : new Set([...values, UNKNOWN]))
          for (const row of rows.where(childValue, value))
            queue.push({ table: child, kind, key: rows.keyOf(row) });
      }
    }
    return { keys, whole };
  }

  private rowsOf({ place, key }: Tracked): KeyedRows {
    const { places } = this.tables.snapshot;
    const rows = places.get(place) as Rows;
    if (rows instanceof KeyedRows) return rows;
    const pick = this.picker(
      place,
      key.map(({ name }) => name),
    );
    const keyed = new KeyedRows(rows, (stored) => JSON.stringify(pick(stored)));
    places.set(place, keyed);
    return keyed;
  }

  private picker(place: string, names: Cells): (stored: string) => Cells {
    const all = (this.tables.columnsAt.get(place) ?? []).map(({ name }) => name.toLowerCase());
    const indexes = names.map((name) => all.indexOf(name?.toLowerCase() ?? ""));
    return (stored) => {
      const cells = JSON.parse(stored) as Cells;
      return indexes.map((index) => cells[index] ?? null);
    };
  }

  /**
   * Returns a table's primary key columns. Without a primary key, returns all comparable columns, so that any
   * index can be used.
   */
  private keyAt(place: string): Column[] {
    const columns = (this.tables.columnsAt.get(place) ?? []).filter(({ isComparable }) => isComparable);
    return columns.some(({ isKey }) => isKey) ? columns.filter(({ isKey }) => isKey) : columns;
  }

  private withAncestors(place: string): string[] {
    const found = new Set([place]);
    for (const each of found)
      for (const { child, parent } of this.cascades) if (child === each) found.add(parent);
    return [...found];
  }

  private signatureOf(place: string): string | undefined {
    return this.tables.run(`show create table ${place}`)[0]?.[1]?.replace(/ AUTO_INCREMENT=\d+/, "");
  }

  /**
   * Reads InnoDB's table ids, one per partition. InnoDB names a table `database/table`, with escapes such as
   * `@002d`.
   */
  private readIds(): Map<string, string> {
    const decode = (name: string): string =>
      name.replaceAll(/@([\da-f]{4})/g, (_, hex: string) => String.fromCodePoint(Number.parseInt(hex, 16)));
    const rows = this.tables.run(`select name, table_id from information_schema.${this.idView}`);
    const byPlace = groupBy(rows, ([name]) =>
      placeOf((name ?? "").replace(/#p#.*/i, "").split("/").map(decode)),
    );
    return new Map([...byPlace].map(([place, parts]) => [place, parts.map(([, id]) => id).join()]));
  }

  private readCascades(): Cascade[] {
    const nameOf = (cells: Cells): string => JSON.stringify(cells.slice(0, 3));
    const byName = groupBy(this.tables.run(FOREIGN_KEYS), nameOf);
    return this.tables.run(CASCADING).map((rule) => {
      const parts = byName.get(nameOf(rule)) ?? [];
      const [child, parent] = [placeOf(rule), placeOf(parts[0]?.slice(3) ?? [])];
      const [columns, referenced] = [
        parts.map((cells) => cells[5] ?? null),
        parts.map((cells) => cells[6] ?? null),
      ];
      const [ofChild, ofParent] = [this.picker(child, columns), this.picker(parent, referenced)];
      return {
        child,
        parent,
        columns,
        referenced,
        setsNull: rule[3] === "SET NULL",
        childValue: (stored) => foldCase(ofChild(stored)),
        parentValue: (stored) => foldCase(ofParent(stored)),
      };
    });
  }

  private triggersOf({ place, names, key }: Tracked, number: number): string[] {
    const keyOf = (row: string): string =>
      `concat_ws(',', ${key.map((column) => `ifnull(hex(cast(${column.select(`${row}.${quoted(column.name)}`)} as binary)), '-')`).join()})`;
    const log = (row: string, kind: number | string): string =>
      `insert into ${LOG} values (uuid_short(), ${number}, ${kind}, ${keyOf(row)});`;
    const changes = (columns: Cells): string =>
      columns
        .map((name) => quoted(name ?? ""))
        .map((name) => `not (cast(old.${name} as binary) <=> cast(new.${name} as binary))`)
        .join(" or ") || "false";
    const referenced = this.cascades.flatMap((each) => (each.parent === place ? each.referenced : []));
    const links = this.cascades.flatMap((each) => (each.child === place ? each.columns : []));
    const own = key.map(({ name }) => name);
    const kind = `if(${changes(referenced)}, ${KIND.referenced}, if(${changes([...links, ...own])}, ${KIND.links}, ${KIND.values}))`;
    const bodies = {
      insert: log("new", KIND.values),
      update: `${log("old", kind)} if ${changes(own)} then ${log("new", KIND.values)} end if;`,
      delete: log("old", KIND.links),
    };
    // The triggers ignore error 1054 (unknown column), so that writes still work after a program drops or
    // renames a column.
    return Object.entries(bodies).map(
      ([
        event,
        body,
      ]) => `create trigger ${placeOf([names[0] ?? "", `${OWN_TRIGGER}${number}_${event}`])} after ${event} on ${place}
        for each row begin declare exit handler for 1054 begin end; ${body} end`,
    );
  }
}

/** Normalizes foreign key values, since the server may compare them ignoring case and trailing spaces. */
function foldCase(cells: Cells): string {
  if (cells.some((cell) => /[^ -~]/.test(cell ?? ""))) return UNKNOWN;
  return JSON.stringify(cells.map((cell) => cell?.trimEnd().toLowerCase()));
}

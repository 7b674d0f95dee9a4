/**
 * Restores the history of MariaDB's system-versioned tables after an undo. Old row versions are not effects:
 * a request that debits an account and then refunds it has changed nothing. But a service can read them, so
 * they must not accumulate.
 */
import { memoized } from "../../../engine/kernel/collections.ts";
import { isLarge } from "../../stores/keyed-rows.ts";
import { cellsOf, type Column, encodingOf, fingerprintOf, insertion, selectionOf } from "./rows.ts";
import type { MysqlTables } from "./writes.ts";

/** Checks whether history rows can be inserted, which requires MariaDB 10.11 or later. */
const CAN_INSERT_HISTORY = `select 1 from information_schema.session_variables
  where variable_name = 'system_versioning_insert_history' and @@secure_timestamp <> 'YES'`;
const VERSIONS_MAX = 2000;

interface TableState {
  /** A hash of the table's current rows. */
  readonly fingerprint: string;
  /** The table's columns, including the two that hold each row version's validity period. */
  readonly columns: readonly Column[];
  /** All row versions, both current and historical. */
  readonly versions: readonly string[];
}

const periodColumn = (name: string): Column => ({
  ...encodingOf("timestamp "),
  name,
  isKey: false,
  isGenerated: false,
  isComparable: false,
});

export class MysqlHistory {
  private readonly tables: Pick<MysqlTables, "run" | "columnsAt">;
  /** For each table, the states that an undo may return to, oldest first. */
  private readonly states = new Map<string, TableState[]>();
  private canInsert: boolean | undefined;

  constructor(tables: Pick<MysqlTables, "run" | "columnsAt">) {
    this.tables = tables;
  }

  /**
   * Remembers all row versions of a table, unless it is large.
   *
   * @param period the names of the table's row start and row end columns, or an empty list if they are
   * implicit
   */
  remember(place: string, fingerprint: string, period: readonly string[]): void {
    const { run, columnsAt } = this.tables;
    const states = memoized(this.states, place, () => []);
    this.canInsert ??= run(CAN_INSERT_HISTORY).length > 0;
    if (!this.canInsert || states.some((state) => state.fingerprint === fingerprint)) return;
    const names = period.length > 0 ? period : ["row_start", "row_end"];
    const columns = [...(columnsAt.get(place) ?? []), ...names.map(periodColumn)];
    const rows = run(`${selectionOf(place, columns)} for system_time all limit ${VERSIONS_MAX}`);
    const versions = rows.map((cells) => JSON.stringify(cells));
    if (rows.length < VERSIONS_MAX && !isLarge({ stored: versions }))
      states.push({ fingerprint, columns, versions });
  }

  /**
   * Resets a table's history to what it was when the table first had its current rows. Call it inside the
   * undo transaction.
   */
  restore(place: string): void {
    const { run, columnsAt } = this.tables;
    const states = this.states.get(place) ?? [];
    if (states.length === 0) return;
    const fingerprint = run(`select ${fingerprintOf(place, columnsAt.get(place) ?? [])}`)[0]?.[0];
    const index = states.findIndex((state) => state.fingerprint === fingerprint);
    if (index < 0) return;
    const { columns, versions } = states[index] as TableState;
    run(`delete from ${place}; delete history from ${place}; set system_versioning_insert_history = 1;
      ${versions.map((stored) => `${insertion(place, cellsOf(columns, stored))};`).join("")}
      set system_versioning_insert_history = 0`);
    states.length = index + 1;
  }
}

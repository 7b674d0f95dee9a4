/**
 * Synchronous connections of the SQLite that is compiled into an addon, through its C interface:
 * https://sqlite.org/c3ref/intro.html.
 */

/** An integer or pointer argument of a C function. */
type Word = bigint | number | Buffer;

/** The helpers for calling C functions that `sqlite-vfs.c` exports. */
export interface NativeCalls {
  /** @returns 0 if the loaded library does not export the function */
  find(file: Buffer, name: Buffer): bigint;
  call(address: bigint, ...args: Word[]): bigint;
  bindDouble(address: bigint, statement: bigint, index: number, value: number): bigint;
  columnDouble(address: bigint, statement: bigint, index: number): number;
  /** @param length -1 for a C string */
  read(address: bigint, length: number): Buffer;
  /**
   * Returns the address of a SQLite busy handler that never waits. `wasBusy` reports whether SQLite has
   * called that handler.
   */
  busyHandler(): bigint;
  wasBusy(): bigint;
}

export interface Connection {
  loadExtension(file: string): void;
  exec(sql: string): void;
  /** Only better-sqlite3 needs the arguments after `sql`. */
  prepare(sql: string, owner: object, isPragma: false, isExplained: false): { all(): object[] };
  close(): void;
}

export const STATUS = { ok: 0, busy: 5, misuse: 21, row: 100, done: 101 };
export const OPEN_DEFAULT = 0x1_0006;
const TYPE = { integer: 1, float: 2, text: 3, blob: 4 };
/** `SQLITE_TRANSIENT`: SQLite makes its own copy. */
const COPY = -1;

/** A SQLite value. A number is bound as a float, and a bigint as an integer. */
export type Value = null | bigint | number | string | Buffer;
export type Parameters = readonly (readonly [place: number | string, value: Value | undefined])[];

export class SqliteFailure extends Error {
  readonly status: number;
  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

const cString = (text: string): Buffer => Buffer.from(`${text}\0`);

export const exportsSqlite = (native: NativeCalls, file: string): boolean =>
  native.find(cString(file), cString("sqlite3_open_v2")) !== 0n;

/**
 * Wraps the C functions of the SQLite in the loaded addon at `file`. Their names are given without the prefix
 * `sqlite3_`.
 */
function sqliteFunctionsOf(native: NativeCalls, file: string) {
  const addresses = new Map<string, bigint>();
  function addressOf(name: string): bigint {
    const address = addresses.get(name) ?? native.find(cString(file), cString(`sqlite3_${name}`));
    if (address === 0n) throw new Error(`${file} has no function sqlite3_${name}`);
    addresses.set(name, address);
    return address;
  }
  const word = (name: string, ...args: Word[]): bigint => native.call(addressOf(name), ...args);
  const int = (name: string, ...args: Word[]): number => Number(BigInt.asIntN(32, word(name, ...args)));
  const text = (name: string, ...args: Word[]): string => native.read(word(name, ...args), -1).toString();

  function columnOf(statement: bigint, at: number): unknown {
    const type = int("column_type", statement, at);
    if (type === TYPE.integer) return Number(word("column_int64", statement, at));
    if (type === TYPE.float) return native.columnDouble(addressOf("column_double"), statement, at);
    if (type !== TYPE.text && type !== TYPE.blob) return null;
    const address = word(type === TYPE.text ? "column_text" : "column_blob", statement, at);
    const bytes = native.read(address, int("column_bytes", statement, at));
    return type === TYPE.text ? bytes.toString() : bytes;
  }

  function bindOne(statement: bigint, at: number, value: Value): number {
    if (value === null) return int("bind_null", statement, at);
    if (typeof value === "bigint") return int("bind_int64", statement, at, value);
    if (typeof value === "number")
      return Number(native.bindDouble(addressOf("bind_double"), statement, at, value));
    // Append a zero byte, because an empty buffer has a null address, which SQLite would bind as NULL.
    const bytes = typeof value === "string" ? cString(value) : Buffer.concat([value, Buffer.of(0)]);
    const name = typeof value === "string" ? "bind_text" : "bind_blob";
    return int(name, statement, at, bytes, bytes.length - 1, COPY);
  }

  return { word, int, text, columnOf, bindOne };
}

/** Creates a connection class for the loaded addon at `file`. Its methods throw `SqliteFailure`. */
export function connectionClassOf(native: NativeCalls, file: string) {
  const { word, int, text, columnOf, bindOne } = sqliteFunctionsOf(native, file);

  return class SqliteConnection implements Connection {
    /** The `sqlite3*` pointer, or 0 once the connection is closed. */
    handle = 0n;
    readonly statements = new Set<bigint>();

    constructor(path: unknown, mode: unknown = OPEN_DEFAULT) {
      const out = Buffer.alloc(8);
      const status = int("open_v2", cString(String(path)), out, Number(mode), 0);
      this.handle = out.readBigInt64LE();
      if (status === STATUS.ok) return;
      const failure = new SqliteFailure(status, text("errmsg", this.handle));
      this.close();
      throw failure;
    }

    check(status: number): number {
      if (status === STATUS.ok || status === STATUS.row || status === STATUS.done) return status;
      throw new SqliteFailure(status, text("errmsg", this.handle));
    }

    /** Calls the C function `sqlite3_<name>` with this connection as its first argument. */
    call(name: string, ...args: Word[]): number {
      return int(name, this.opened(), ...args);
    }

    opened(): bigint {
      if (this.handle === 0n) throw new SqliteFailure(STATUS.misuse, "Database handle is closed");
      return this.handle;
    }

    /** @returns the first statement (0 if the SQL is only a comment), and the remaining SQL */
    compile(sql: string): [statement: bigint, rest: string] {
      const [out, tail, bytes] = [Buffer.alloc(8), Buffer.alloc(8), cString(sql)];
      this.check(this.call("prepare_v2", bytes, bytes.length, out, tail));
      const statement = out.readBigInt64LE();
      if (statement !== 0n) this.statements.add(statement);
      return [statement, native.read(tail.readBigInt64LE(), -1).toString()];
    }

    reset(statement: bigint): void {
      word("reset", statement);
    }

    bind(statement: bigint, parameters: Parameters): void {
      if (parameters.length === 0) return;
      this.reset(statement);
      if (statement !== 0n) word("clear_bindings", statement);
      for (const [place, value] of parameters) {
        const at = typeof place === "number" ? place : int("bind_parameter_index", statement, cString(place));
        if (value !== undefined) this.check(bindOne(statement, at, value));
      }
    }

    /** @returns undefined after the last row */
    step(statement: bigint): object | undefined {
      this.opened();
      if (this.check(int("step", statement)) !== STATUS.row) return undefined;
      const row: Record<string, unknown> = {};
      for (let at = 0, count = int("column_count", statement); at < count; at++)
        row[text("column_name", statement, at)] = columnOf(statement, at);
      return row;
    }

    finalize(statement: bigint): void {
      if (this.statements.delete(statement)) word("finalize", statement);
    }

    lastChange(): { lastID: number; changes: number } {
      return { lastID: Number(word("last_insert_rowid", this.opened())), changes: this.call("changes") };
    }

    /** Runs the first statement in `sql`, and returns its rows and the remaining SQL. */
    runFirst(sql: string): { rows: object[]; rest: string } {
      const [statement, rest] = this.compile(sql);
      const rows: object[] = [];
      try {
        if (statement !== 0n) for (let row; (row = this.step(statement));) rows.push(row);
      } finally {
        this.finalize(statement);
      }
      return { rows, rest };
    }

    exec(sql: string): void {
      this.check(this.call("exec", cString(sql), 0, 0, 0));
    }

    prepare(sql: string): { all(): object[] } {
      return { all: () => this.runFirst(sql).rows };
    }

    loadExtension(path: string): void {
      const out = Buffer.alloc(8);
      this.call("enable_load_extension", 1);
      const status = this.call("load_extension", cString(path), 0, out);
      this.call("enable_load_extension", 0);
      const message = native.read(out.readBigInt64LE(), -1).toString();
      word("free", out.readBigInt64LE());
      if (status !== STATUS.ok) throw new SqliteFailure(status, message);
    }

    /** Closes the connection, or throws if it still has prepared statements. */
    closeIfUnused(): void {
      this.check(int("close", this.handle));
      this.handle = 0n;
    }

    close(): void {
      for (const statement of this.statements) this.finalize(statement);
      this.closeIfUnused();
    }
  };
}

export type ConnectionClass = ReturnType<typeof connectionClassOf>;

/**
 * Reimplements the classes of the `sqlite3` package on top of the SQLite in its addon. The originals use
 * other threads, which cannot reach the simulated disk. Queues, locks and callbacks follow database.cc and
 * statement.cc of version 5.1.
 */
import type { EventEmitter } from "node:events";
import { isDate, isRegExp } from "node:util/types";
import { memoized } from "../../../engine/kernel/collections.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { UnsimulatedError } from "../unsimulated-error.ts";
import { createSqliteGate, nativeCallsFor } from "./gate.ts";
import {
  type ConnectionClass,
  connectionClassOf,
  exportsSqlite,
  OPEN_DEFAULT,
  type Parameters,
  SqliteFailure,
  STATUS,
  type Value,
} from "./library.ts";
import { WorkQueue } from "./sqlite3-work.ts";

type Callback = ((...args: unknown[]) => unknown) | undefined;
type Done = (failure: SqliteFailure | undefined) => void;
type Connection = InstanceType<ConnectionClass>;

/** The names of SQLite's result codes, indexed by number. */
const CODES =
  `OK ERROR INTERNAL PERM ABORT BUSY LOCKED NOMEM READONLY INTERRUPT IOERR CORRUPT NOTFOUND FULL CANTOPEN PROTOCOL EMPTY
  SCHEMA TOOBIG CONSTRAINT MISMATCH MISUSE NOLFS AUTH FORMAT RANGE NOTADB`.split(/\s+/);

const classes = new Map<string, ConnectionClass>();

export const isSqlite3 = (exports: unknown): exports is object =>
  ["Database", "Statement", "OPEN_FULLMUTEX", "VERSION_NUMBER"].every((name) => name in Object(exports));

function errorOf({ status, message }: SqliteFailure): Error {
  const code = status in CODES ? `SQLITE_${CODES[status]}` : "UNKNOWN";
  return Object.assign(new Error(`${code}: ${message}`), { errno: status, code });
}

const misuse = (message: string): SqliteFailure => new SqliteFailure(STATUS.misuse, message);
/** The cast is safe because the `sqlite3` package copies the methods of `EventEmitter` into these classes. */
const emit = (owner: object, name: string, ...args: unknown[]): void =>
  void (owner as EventEmitter).emit(name, ...args);

/** Passes the error to each callback, or emits an `error` event if there is none. */
function fail(owner: object, failure: SqliteFailure, ...callbacks: Callback[]): void {
  const error = errorOf(failure);
  for (const callback of callbacks) callback?.call(owner, error);
  if (!callbacks.some(Boolean)) emit(owner, "error", error);
}

function finish(owner: object, failure: SqliteFailure | undefined, callback: Callback): void {
  if (failure === undefined) callback?.call(owner, null);
  else fail(owner, failure, callback);
}

function callbackAt(args: readonly unknown[], at: number): Callback {
  if (args[at] === undefined || typeof args[at] === "function") return args[at] as Callback;
  throw new TypeError(`Argument ${at} must be a function`);
}

function textAt(args: readonly unknown[], at: number): string {
  if (typeof args[at] === "string") return args[at];
  throw new TypeError(args.length <= at ? `Expected ${at + 1} arguments` : `Argument ${at} must be a string`);
}

const isInt32 = (value: unknown): value is number => typeof value === "number" && (value | 0) === value;

function valueOf(given: unknown): Value | undefined {
  if (isInt32(given) || typeof given === "boolean") return BigInt(given);
  if (given === null || typeof given === "string" || typeof given === "number") return given;
  if (ArrayBuffer.isView(given))
    return Buffer.from(new Uint8Array(given.buffer, given.byteOffset, given.byteLength));
  if (isRegExp(given)) return String(given);
  if (isDate(given)) return Number(given);
  return Object(given) === given ? "[object Object]" : undefined;
}

function parametersOf(args: readonly unknown[]): [Parameters, Callback] {
  const callback = typeof args.at(-1) === "function" ? (args.at(-1) as Callback) : undefined;
  const given = callback === undefined ? args : args.slice(0, -1);
  const [first] = given;
  const list: readonly unknown[] = Array.isArray(first) ? first : given;
  if (
    list === first ||
    Object(first) !== first ||
    isRegExp(first) ||
    isDate(first) ||
    ArrayBuffer.isView(first)
  )
    return [Array.from(list, (each, at) => [at + 1, valueOf(each)] as const), callback];
  const named: Parameters[number][] = [];
  for (const name in first as object)
    named.push([isInt32(Number(name)) ? Number(name) : name, valueOf(Reflect.get(first as object, name))]);
  return [named, callback];
}

/**
 * Orders the calls on one database. An exclusive call waits for all earlier calls, and blocks all later ones.
 */
class Schedule {
  isOpen = false;
  isLocked = false;
  isSerial = false;
  pending = 0;
  readonly owner: object;
  readonly work: WorkQueue;
  readonly #waiting: { begin: () => void; isExclusive: boolean; reject: () => Callback }[] = [];

  constructor(owner: object, work: WorkQueue) {
    this.owner = owner;
    this.work = work;
  }

  get connection(): Connection {
    return this.work.connection as Connection;
  }

  /**
   * @param reject runs instead of `begin` if the database is closed, and returns the callback that gets the
   * error
   */
  add(begin: () => void, isExclusive: boolean, reject: () => Callback): void {
    if (!this.isOpen && this.isLocked) return fail(this.owner, misuse("Database is closed"), reject());
    if (!this.isOpen || ((this.isLocked || isExclusive || this.isSerial) && this.pending > 0))
      return void this.#waiting.push({ begin, isExclusive: isExclusive || this.isSerial, reject });
    this.isLocked = isExclusive;
    begin();
  }

  addExclusive(work: () => void, callback: Callback, done: Done, sql?: string): void {
    const after: Done = (failure) => {
      this.pending--;
      done(failure);
      this.goOn();
    };
    const begin = (): void => {
      this.pending++;
      this.work.add(work, after, sql);
    };
    this.add(begin, true, () => callback);
  }

  goOn(): void {
    const waiting = this.#waiting;
    if (!this.isOpen && this.isLocked && waiting.length > 0)
      return fail(
        this.owner,
        misuse("Database handle is closed"),
        ...waiting.splice(0).map(({ reject }) => reject()),
      );
    for (let next; this.isOpen && (next = waiting[0]);) {
      if ((this.isLocked || next.isExclusive) && this.pending > 0) return;
      waiting.shift();
      this.isLocked = next.isExclusive;
      next.begin();
      if (this.isLocked) return;
    }
  }
}

const schedules = new WeakMap<object, Schedule>();

/** @param open opens a connection; it is called from a job in the database's work queue */
function databaseClass(
  instance: ProgramInstance,
  createQueue: () => WorkQueue,
  open: (path: string, mode: number) => Connection,
) {
  return class Database {
    readonly #own: Schedule;

    constructor(filename: unknown, ...rest: unknown[]) {
      if (typeof filename !== "string") throw new TypeError("String expected");
      const mode = isInt32(rest[0]) ? (rest.shift() as number) : OPEN_DEFAULT;
      const callback = typeof rest[0] === "function" ? (rest[0] as Callback) : undefined;
      Object.defineProperties(this, { filename: { value: filename }, mode: { value: mode } });
      const own = (this.#own = new Schedule(this, createQueue()));
      schedules.set(this, own);
      own.work.add(
        () => void (own.work.connection = open(filename, mode)),
        (failure) => {
          own.isOpen = failure === undefined;
          finish(this, failure, callback);
          if (!own.isOpen) return;
          emit(this, "open");
          own.goOn();
        },
      );
    }

    get open(): boolean {
      return this.#own.isOpen;
    }

    close(...args: unknown[]): this {
      const [own, callback] = [this.#own, callbackAt(args, 0)];
      own.addExclusive(
        () => own.connection.closeIfUnused(),
        callback,
        (failure) => {
          own.isOpen = failure !== undefined;
          finish(this, failure, callback);
          if (!own.isOpen) emit(this, "close");
        },
      );
      return this;
    }

    exec(...args: unknown[]): this {
      const [own, sql, callback] = [this.#own, textAt(args, 0), callbackAt(args, 1)];
      let rest = sql;
      // After waiting for a lock, resume at the statement that was blocked.
      const work = (): void => {
        while (rest !== "") ({ rest } = own.connection.runFirst(rest));
      };
      own.addExclusive(work, callback, (failure) => finish(this, failure, callback), sql);
      return this;
    }

    loadExtension(...args: unknown[]): this {
      const [own, path, callback] = [this.#own, textAt(args, 0), callbackAt(args, 1)];
      own.addExclusive(
        () => own.connection.loadExtension(path),
        callback,
        (failure) => finish(this, failure, callback),
      );
      return this;
    }

    wait(...args: unknown[]): this {
      const [own, callback] = [this.#own, callbackAt(args, 0)];
      const begin = (): void => {
        callback?.call(this, null);
        own.goOn();
      };
      own.add(begin, true, () => callback);
      return this;
    }

    serialize(...args: unknown[]): this {
      return this.#inMode(true, callbackAt(args, 0));
    }

    parallelize(...args: unknown[]): this {
      return this.#inMode(false, callbackAt(args, 0));
    }

    #inMode(isSerial: boolean, callback: Callback): this {
      const before = this.#own.isSerial;
      this.#own.isSerial = isSerial;
      callback?.call(this);
      if (callback !== undefined) this.#own.isSerial = before;
      this.#own.goOn();
      return this;
    }

    configure(option: unknown, ...values: unknown[]): this {
      const own = this.#own;
      if (option === "trace" || option === "profile" || option === "change")
        instance.refuse(
          new UnsimulatedError(`the event ${option} of sqlite3`, "do not listen to it in the simulation"),
        );
      if (option !== "busyTimeout" && option !== "limit")
        throw new TypeError(`${String(option)} is not a valid configuration option`);
      const [first, second] = values;
      if (typeof first !== "number" || (option === "limit" && typeof second !== "number"))
        throw new TypeError("Value must be an integer");
      const set = (): void =>
        void (option === "limit"
          ? own.connection.call("limit", first, second as number)
          : (own.work.busyTimeoutMs = first));
      own.add(set, false, () => undefined);
      own.goOn();
      return this;
    }

    /** There is nothing to interrupt, because statements take no virtual time. */
    interrupt(): this {
      if (!this.open) throw new Error("Database is not open");
      return this;
    }
  };
}

/** A prepared statement, with the calls that wait for it to be prepared or to finish an earlier call. */
class StatementQueue {
  /** Whether `get` has already read past the last row. */
  isDone = false;
  readonly database: Schedule;
  readonly #owner: object;
  readonly #sql: string;
  readonly #waiting: { begin: () => void; callback: Callback }[] = [];
  #handle = 0n;
  #isPrepared = false;
  #isLocked = true;
  #isFinalized = false;

  constructor(owner: object, database: Schedule, sql: string) {
    this.#owner = owner;
    this.database = database;
    this.#sql = sql;
  }

  prepare(callback: Callback): void {
    const compile = (): void => void ([this.#handle] = this.database.connection.compile(this.#sql));
    const done: Done = (failure) => {
      this.#isPrepared = failure === undefined;
      finish(this.#owner, failure, callback);
      if (failure !== undefined) this.finalize();
    };
    const reject = (): Callback => {
      this.finalize();
      return callback;
    };
    this.database.add(() => this.begin(compile, done), false, reject);
  }

  begin(work: (isRetry: boolean) => void, done: Done): void {
    const { database } = this;
    this.#isLocked = true;
    database.pending++;
    const after: Done = (failure) => {
      done(failure);
      this.#isLocked = false;
      database.pending--;
      this.#goOn();
      database.goOn();
    };
    database.work.add(work, after, this.#sql);
  }

  add(begin: () => void, callback: Callback): void {
    if (this.#isPrepared && !this.#isLocked && !this.#isFinalized) return begin();
    this.#waiting.push({ begin, callback });
    if (this.#isFinalized) this.#goOn();
  }

  #goOn(): void {
    // If preparing the statement failed, that error was already reported, so drop the waiting calls silently.
    const dropped = this.#isFinalized ? this.#waiting.splice(0) : [];
    if (this.#isPrepared && dropped.length > 0)
      fail(this.#owner, misuse("Statement is already finalized"), ...dropped.map(({ callback }) => callback));
    while (this.#isPrepared && !this.#isLocked && this.#waiting.length > 0) this.#waiting.shift()?.begin();
  }

  finalize(): void {
    this.#isFinalized = true;
    this.#goOn();
    this.database.work.connection?.finalize(this.#handle);
  }

  /** Queues a job that binds the parameters and runs `work`. `done` receives the result on success. */
  call<T>(
    args: readonly unknown[],
    work: (hasParameters: boolean) => T,
    done: (result: T, callback: Callback) => void,
  ): object {
    const [parameters, callback] = parametersOf(args);
    let result: T;
    const attempt = (isRetry: boolean): void => {
      if (isRetry) this.reset();
      this.bind(parameters);
      result = work(parameters.length > 0);
    };
    const after: Done = (failure) =>
      failure ? fail(this.#owner, failure, callback) : done(result, callback);
    this.add(() => this.begin(attempt, after), callback);
    return this.#owner;
  }

  bind(parameters: Parameters): void {
    this.database.connection.bind(this.#handle, parameters);
  }

  reset(): void {
    this.isDone = false;
    this.database.connection.reset(this.#handle);
  }

  step(): object | undefined {
    const row = this.database.connection.step(this.#handle);
    this.isDone = row === undefined;
    return row;
  }

  /** @param rows filled in place, so that the caller keeps the rows that were read before an error */
  readInto(rows: object[]): object[] {
    this.reset();
    rows.length = 0;
    for (let row; (row = this.step());) rows.push(row);
    return rows;
  }
}

/** Each program gets its own class, because the `sqlite3` package modifies the prototype. */
function statementClass() {
  return class Statement {
    readonly #queue: StatementQueue;

    constructor(database: unknown, sql: unknown, callback?: unknown) {
      const schedule = schedules.get(database as object);
      if (schedule === undefined) throw new TypeError("Database object expected");
      if (typeof sql !== "string") throw new TypeError("SQL query expected");
      if (callback !== undefined && typeof callback !== "function") throw new TypeError("Callback expected");
      Object.defineProperty(this, "sql", { value: sql });
      this.#queue = new StatementQueue(this, schedule, sql);
      this.#queue.prepare(callback as Callback);
    }

    bind(...args: unknown[]): object {
      const work = (): void => void (this.#queue.isDone = false);
      return this.#queue.call(args, work, (_, callback) => callback?.call(this, null));
    }

    reset(...args: unknown[]): object {
      const callback = callbackAt(args, 0);
      const work = (): void => this.#queue.reset();
      return this.#queue.call(callback ? [callback] : [], work, () => callback?.call(this, null));
    }

    get(...args: unknown[]): object {
      const queue = this.#queue;
      const work = (hasParameters: boolean) => (queue.isDone && !hasParameters ? undefined : queue.step());
      return queue.call(args, work, (row, callback) => callback?.call(this, null, ...(row ? [row] : [])));
    }

    run(...args: unknown[]): object {
      const queue = this.#queue;
      const work = () => {
        queue.reset();
        queue.step();
        return queue.database.connection.lastChange();
      };
      return queue.call(args, work, (change, callback) => callback?.call(Object.assign(this, change), null));
    }

    all(...args: unknown[]): object {
      const work = (): object[] => this.#queue.readInto([]);
      return this.#queue.call(args, work, (rows, callback) => callback?.call(this, null, rows));
    }

    each(...args: unknown[]): this {
      const hasBoth = args.length >= 2 && args.slice(-2).every((each) => typeof each === "function");
      const completed = hasBoth ? (args.pop() as Callback) : undefined;
      const [parameters, callback] = parametersOf(args);
      const rows: object[] = [];
      const work = (): void => {
        this.#queue.bind(parameters);
        this.#queue.readInto(rows);
      };
      const done: Done = (failure) => {
        for (const row of rows) callback?.call(this, null, row);
        if (failure !== undefined) fail(this, failure, callback);
        completed?.call(this, null, callback === undefined ? 0 : rows.length);
      };
      this.#queue.add(() => this.#queue.begin(work, done), callback);
      return this;
    }

    finalize(...args: unknown[]): object {
      const callback = callbackAt(args, 0);
      this.#queue.add(() => {
        this.#queue.finalize();
        callback?.call(this);
      }, callback);
      return this.#queue.database.owner;
    }
  };
}

/** Replaces the classes in `exports`, the exports of the loaded addon at `file`, and keeps its constants. */
export function createSqlite3(instance: ProgramInstance, file: string, exports: object): object {
  const native = nativeCallsFor(instance);
  if (!exportsSqlite(native, file))
    instance.refuse(
      new UnsimulatedError(
        "this build of sqlite3",
        "it hides SQLite's functions; run npm rebuild sqlite3 --build-from-source",
      ),
    );
  const Connection = memoized(classes, file, () => connectionClassOf(native, file));
  const gate = createSqliteGate(instance, Connection, (path) => [path]);
  const open = (...args: [string, number]) =>
    gate("Database", () => new Connection(...args), args) as Connection;
  return {
    ...exports,
    Database: databaseClass(instance, () => new WorkQueue(instance, gate, native), open),
    Statement: statementClass(),
    Backup: function Backup() {
      instance.refuse(new UnsimulatedError("backup of sqlite3", "use VACUUM INTO"));
    },
  };
}

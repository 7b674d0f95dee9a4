/**
 * Wraps every call into a SQLite binding. Connections open on the simulated file system, and stay referenced
 * until their program ends. If the garbage collector closed one, it would write files at a nondeterministic
 * time.
 */
import { resolve } from "node:path/posix";
import { memoized } from "../../../engine/kernel/collections.ts";
import type { FileTree } from "../../../engine/world/disks/file-tree.ts";
import { MachineStopped } from "../../../engine/world/machines/hooks.ts";
import type { Gate } from "../addons/membrane.ts";
import type { Native } from "../addons/native-call.ts";
import { type ProgramInstance, runningInstance } from "../program-instance.ts";
import { buildVfs } from "./build-vfs.ts";
import type { Connection, NativeCalls } from "./library.ts";
import { Vfs } from "./vfs.ts";
import { pathOfUrl } from "../host/paths.ts";
import { ignoringErrors, succeeds } from "../../../engine/kernel/try-or.ts";

/**
 * The SQLite databases that the programs of one machine have opened, so that the simulator can read their
 * rows.
 */
export interface OpenedDatabases {
  /**
   * For each database path, a function that opens another connection, which closes when the given program
   * ends.
   */
  readonly files: Map<string, (instance: ProgramInstance) => Connection>;
  /** Returns the connection to the most recent in-memory database, or null once it is closed. */
  inMemory: (() => Connection | null) | null;
  listener: ((path: string) => void) | null;
}

export const IN_MEMORY = ":memory:";

const opened = new WeakMap<FileTree, OpenedDatabases>();

export function sqliteOn(disk: FileTree): OpenedDatabases {
  return memoized(opened, disk, () => ({ files: new Map(), inMemory: null, listener: null }));
}

/** @param name the database name that the program passed: a path, a URL or a SQLite URI */
function pathOf(name: unknown, folder: string): string {
  const text = name instanceof URL ? pathOfUrl(name) : String(name);
  const path = /^file:(?:\/\/)?([^?]*)/.exec(text)?.[1] ?? text;
  return path === "" || path === IN_MEMORY || text.includes("mode=memory")
    ? IN_MEMORY
    : resolve(folder, path);
}

/** The functions that the `sqlite-vfs.c` addon exports. */
interface Addon extends NativeCalls {
  setHandler(handler: (name: string, id: number, a: number, b: number, bytes: Buffer) => unknown): void;
  /** Calls `open`, and makes any connection that it opens use the simulated file system. */
  opening(open: () => unknown): unknown;
}

interface Bridge {
  readonly file: string;
  readonly addon: Addon;
  readonly vfs: Vfs;
  /** The `Database` classes whose copy of SQLite has loaded our extension. */
  readonly extended: WeakSet<object>;
  /** The ended program whose connections are being closed, if any. */
  ending: ProgramInstance | null;
}

const OPENING: ReadonlySet<string> = new Set(["Database", "DatabaseSync", "open", "backup"]);
/** These methods register callbacks that SQLite runs in the middle of a statement. */
const REGISTERING: ReadonlySet<string> = new Set(["function", "aggregate"]);

let loaded: Bridge | undefined;

function loadBridge(instance: ProgramInstance): Bridge {
  let file: string;
  try {
    file = buildVfs();
  } catch (error) {
    instance.refuse(error as Error);
  }
  const module = { exports: {} as Addon };
  process.dlopen(module, file);
  const bridge: Bridge = {
    file,
    addon: module.exports,
    vfs: new Vfs(),
    extended: new WeakSet(),
    ending: null,
  };
  bridge.addon.setHandler((...call) => bridge.vfs.perform(bridge.ending ?? runningInstance(), ...call));
  return bridge;
}

export const nativeCallsFor = (instance: ProgramInstance): NativeCalls =>
  (loaded ??= loadBridge(instance)).addon;

/**
 * @param argumentsFor returns constructor arguments for a connection that may load extensions and never waits
 * for a lock
 * @param isOwn true for the simulator's own connections
 */
export function createSqliteGate(
  instance: ProgramInstance,
  Database: new (...args: unknown[]) => Connection,
  argumentsFor: (path: string) => readonly unknown[],
  isOwn = false,
): Gate {
  /** Row iterators are tracked because they must be closed before their connections. */
  const iterators = new Set<Iterator<unknown>>();
  const connections = new Set<Connection>();
  /**
   * Saves the error that a callback threw. V8 would lose it when SQLite rolls back, because the rollback runs
   * JavaScript.
   */
  const thrown: unknown[] = [];
  let depth = 0;

  function open(call: () => unknown): unknown {
    const { file, addon, extended } = (loaded ??= loadBridge(instance));
    if (!extended.has(Database)) {
      const connection = new Database(...argumentsFor(IN_MEMORY));
      connection.loadExtension(file);
      connection.close();
      extended.add(Database);
    }
    return addon.opening(call);
  }

  function noteOpened(connection: Connection, name: unknown): void {
    connections.add(connection);
    if (isOwn) return;
    const [databases, path] = [sqliteOn(instance.machine.disk.files), pathOf(name, instance.folder)];
    const connect = (owner: ProgramInstance): Connection =>
      createSqliteGate(
        owner,
        Database,
        argumentsFor,
        true,
      )("Database", (...args) => new Database(...args), argumentsFor(path)) as Connection;
    if (path !== IN_MEMORY) databases.files.set(path, connect);
    else
      databases.inMemory = () =>
        !instance.isOver && succeeds(() => connection.exec("")) ? connection : null;
    databases.listener?.(path);
  }

  function closeAll(): void {
    if (loaded === undefined) return;
    loaded.vfs.release(instance);
    // If the program ended in the middle of a statement, close the connections only after that statement
    // returns.
    if (depth > 0 || loaded.ending !== null) return;
    loaded.ending = instance;
    // Ignore errors, because the program may have closed some of these already.
    for (const iterator of iterators) ignoringErrors(() => iterator.return?.());
    for (const connection of connections)
      ignoringErrors(() => (Database.prototype as Connection).close.call(connection));
    iterators.clear();
    connections.clear();
    loaded.ending = null;
  }

  function watched(value: unknown): unknown {
    if (typeof value === "object" && value !== null && "step" in value)
      return Object.fromEntries(
        Object.entries(value).map(([key, each]) => [key, typeof each === "function" ? watched(each) : each]),
      );
    if (typeof value !== "function") return value;
    return new Proxy(value as Native, {
      apply(callback, self, args: unknown[]) {
        try {
          return callback.apply(self, args);
        } catch (error) {
          if (depth > 0) thrown[0] = error;
          throw error;
        }
      },
    });
  }

  instance.atEnd(closeAll);
  return (name, call, given) => {
    const args = REGISTERING.has(name) ? given.map(watched) : given;
    depth++;
    try {
      const result = OPENING.has(name) ? open(() => call(...args)) : call(...args);
      // Check for a crash explicitly, because SQLite ignores some failed syncs, such as a checkpoint's.
      if (instance.isOver) throw new MachineStopped(`${instance.machine.id} is down`);
      if (thrown.length > 0) throw thrown[0];
      if (result instanceof Database) noteOpened(result, args[0]);
      else if (name === "iterate") iterators.add(result as Iterator<unknown>);
      return result;
    } catch (error) {
      // In Node 26, SQLite's own error would replace the one that the program's callback threw.
      throw thrown.length > 0 && !instance.isOver ? thrown[0] : error;
    } finally {
      thrown.length = 0;
      depth--;
      if (instance.isOver) closeAll();
    }
  };
}

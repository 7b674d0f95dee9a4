/**
 * `node:sqlite` and better-sqlite3 for a simulated program. Both run their real code, and only SQLite's file
 * system is replaced.
 */
import { createRequire } from "node:module";
import { copyExports } from "../addons/membrane.ts";
import type { Native } from "../addons/native-call.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { UnsimulatedError } from "../unsimulated-error.ts";
import { createSqliteGate, IN_MEMORY } from "./gate.ts";
import type { Connection } from "./library.ts";

type ConnectionClass = new (...args: unknown[]) => Connection;

export function createNodeSqlite(instance: ProgramInstance): object {
  const real = createRequire(import.meta.url)("node:sqlite") as { readonly DatabaseSync: ConnectionClass };
  const { DatabaseSync } = real;
  if (!("loadExtension" in DatabaseSync.prototype))
    throw new UnsimulatedError(`node:sqlite of Node.js ${process.version}`, "use 22.13 or later");
  const gate = createSqliteGate(instance, DatabaseSync, (path) => [path, { allowExtension: true }]);
  return copyExports({ ...real }, (name, call, args) => {
    if (name === "backup") instance.refuse(new UnsimulatedError("backup of node:sqlite", "use VACUUM INTO"));
    return gate(name, call, args);
  }) as object;
}

interface BetterSqlite {
  readonly Database: ConnectionClass;
}

export function isBetterSqlite(exports: unknown): exports is BetterSqlite {
  return ["Database", "Statement", "StatementIterator", "Backup"].every((name) => name in Object(exports));
}

/** The arguments of better-sqlite3's native constructor. The last two are new in version 13. */
function argumentsFor(path: string): unknown[] {
  return [path, path, path === IN_MEMORY, false, false, 0, null, null, null, null];
}
const FD_ARGUMENT = 8;

export function createBetterSqlite(instance: ProgramInstance, addon: BetterSqlite): unknown {
  const gate = createSqliteGate(instance, addon.Database, argumentsFor);
  /**
   * Re-registers this program's `SqliteError` class before each call, because the addon stores only one for
   * all programs.
   */
  let initialize: Native | undefined;
  return copyExports(addon, (name, call, args) => {
    if (name === "initialize" || name === "setErrorConstructor")
      return void (initialize = () => call(...args));
    if (name === "Database" && typeof args[FD_ARGUMENT] === "number")
      instance.refuse(new UnsimulatedError("opening SQLite by a file descriptor", "open it by its path"));
    initialize?.();
    return gate(name, call, args);
  });
}

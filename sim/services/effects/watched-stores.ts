/**
 * The stores of a system: one for each backend, and the files and SQLite databases of each machine that runs
 * a program.
 */
import type { BuiltWorld } from "../../engine/world/world.ts";
import type { BackendProgram } from "../backends/backend-machine.ts";
import type { ClientHook, ServerAccess, StoreAccess } from "../backends/store-access.ts";
import { openFiles, type ProgramDisk, saveDisk } from "../stores/files.ts";
import { openMails, openObjects, openRoutes } from "../stores/providers.ts";
import { openSqlite } from "../databases/sqlite/store.ts";
import type { Store } from "../stores/store.ts";
import { dirname } from "../nodejs/host/paths.ts";
import { STORES } from "../databases/registry/stores.ts";

export interface WatchedMachine {
  readonly name: string;
  readonly service: string;
  /** The program's main file, or null for a backend. */
  readonly file: string | null;
  readonly folder: string | null;
  /**
   * Set only for server programs that ship with the simulator. Their file changes do not count as effects.
   */
  readonly port: number | null;
  readonly settings: { readonly restart?: string };
}

export interface NamedStore {
  /** The name reported in the `machine` field of the store's effects. */
  readonly name: string;
  readonly store: Store;
  readonly server?: ServerAccess;
  /** Lets us access the store just before it serves a client. Set only for stores that can be unavailable. */
  readonly hook?: ClientHook;
}

export function openStores(
  world: BuiltWorld,
  machines: readonly WatchedMachine[],
  backends: ReadonlyMap<string, BackendProgram>,
): NamedStore[] {
  function diskVersion(name: string): () => number {
    const machine = world.machine(name);
    let writeCount = 0;
    machine.disk.files.observe({ modified: () => writeCount++, renaming: () => writeCount++ });
    return () => writeCount + 2 * machine.incarnation - Number(machine.isUp);
  }

  function ofBackend(name: string, access: StoreAccess): NamedStore {
    if (access.kind === "http") return { name, store: openRoutes(access) };
    if (access.kind === "smtp") return { name, store: openMails(access.mails) };
    if (access.kind === "s3") return { name, store: openObjects(access, diskVersion(name)) };
    return { name, store: STORES[access.kind](access), server: access, hook: access };
  }

  function ofProgram({ name, file, folder, port }: WatchedMachine): NamedStore[] {
    if (file === null) return [];
    const tree = world.disk(name).files;
    if (port !== null)
      return [{ name, store: { version: () => 0, take: () => [], undo() {}, save: () => saveDisk(tree) } }];
    const disk: ProgramDisk = {
      tree,
      homes: [dirname(file), folder ?? dirname(file)],
      version: diskVersion(name),
    };
    const hook: ClientHook = { beforeClient: null };
    return [
      { name, store: openFiles(disk) },
      { name, store: openSqlite(disk, hook), hook },
    ];
  }

  return [
    ...[...backends].flatMap(([name, { store }]) => (store === undefined ? [] : ofBackend(name, store))),
    ...machines.flatMap(ofProgram),
  ];
}

/** Loads the PGlite package so that it gets its time and random numbers from the simulator. */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { compileFunction } from "node:vm";
import { readEntry, writeEntry } from "../../../../engine/files/disk-cache.ts";
import { createDate } from "../../../nodejs/time/date.ts";
import { NEEDS } from "../../../backends/needs.ts";
import { findPackages } from "../../../backends/optional-packages.ts";
import type { EmscriptenModule } from "./wasm-snapshot.ts";
import { dirname, hostPath, join } from "../../../nodejs/host/paths.ts";

/** The database's clock and source of randomness. */
export interface PgliteEnvironment {
  readonly nowMs: () => number;
  readonly random: () => number;
  /** Advances `nowMs`, for `pg_sleep`. */
  readonly sleep: (ms: number) => void;
}

export interface PGlite {
  readonly Module: EmscriptenModule;
  execProtocolRawSync(messages: Uint8Array): Uint8Array;
  exec(statements: string): Promise<unknown>;
  dumpDataDir(compression: "none"): Promise<Blob>;
  close(): Promise<void>;
}

export interface PGliteClass {
  readonly defaultStartParams: readonly string[];
  create(options: object): Promise<PGlite>;
}

export interface LoadedPGlite {
  readonly PGlite: PGliteClass;
  /** The main file of the PGlite package. */
  readonly file: string;
}

type Body = (module: object, ...names: readonly unknown[]) => void;

/**
 * @param from the file from which PGlite is resolved @returns the package's main file @throws BackendError
 */
export const findPGlite = (from: string): string => findPackages("PGlite", from, NEEDS.pglite.packages)[0];

/** @param main the main file of the PGlite package */
export function versionOf(main: string): string {
  const manifest = readFileSync(hostPath(join(dirname(dirname(main)), "package.json")), "utf8");
  return (JSON.parse(manifest) as { readonly version: string }).version;
}

/**
 * @param from the file from which PGlite is resolved @param originMs the wall time at which PGlite's
 * monotonic clock shows 0
 */
export function loadPGlite(from: string, present: () => PgliteEnvironment, originMs: number): LoadedPGlite {
  const main = findPGlite(from);
  const file = hostPath(main);
  const realRequire = createRequire(file);
  const fill = <T extends ArrayBufferView>(view: T): T => {
    const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength);
    for (let i = 0; i < bytes.length; i++) bytes[i] = Math.floor(present().random() * 256);
    return view;
  };
  function require(id: string): unknown {
    const name = id.replace(/^node:/, "");
    if (name === "crypto") return { randomFillSync: fill };
    return name === "module" ? { createRequire: () => require } : (realRequire(id) as unknown);
  }
  const module = { exports: {} };
  const names = {
    exports: module.exports,
    require,
    __filename: file,
    __dirname: hostPath(dirname(main)),
    importLate: async (id: string) => require(id),
    Date: createDate({ watch: { look: () => ({ wallMs: present().nowMs() }) }, env: {} }),
    performance: { now: () => present().nowMs() - originMs },
    // Disable PGlite's timers, which would fire during whichever client's query runs next. See `timeouts.ts`.
    setTimeout() {},
    crypto: { getRandomValues: fill },
  };
  // Code compiled with `compileFunction` cannot use `import()`, so redirect those calls to our own function.
  const text = readFileSync(file, "utf8").replaceAll(/\bimport\(/g, "importLate(");
  const body = compileFunction(text, ["module", ...Object.keys(names)], { filename: file }) as Body;
  body(module, ...Object.values(names));
  return { PGlite: (module.exports as LoadedPGlite).PGlite, file: main };
}

/**
 * Returns the files of an empty database. Creating them takes most of the startup time, so they are kept on
 * disk.
 *
 * @param main the main file of the PGlite package
 */
export async function emptyFiles(main: string, PGlite: PGliteClass): Promise<Uint8Array<ArrayBuffer>> {
  const options = { initDbStartParams: ["--wal-segsize=1"] };
  const key = ["empty PGlite", versionOf(main), options];
  const found = readEntry(key, { isOfTool: true }) as Uint8Array | undefined;
  if (found !== undefined) return new Uint8Array(found);
  const database = await PGlite.create(options);
  const files = new Uint8Array(await (await database.dumpDataDir("none")).arrayBuffer());
  await database.close();
  writeEntry(key, files, { isOfTool: true });
  return files;
}

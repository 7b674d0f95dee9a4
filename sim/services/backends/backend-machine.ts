/** A machine that is no program of the user's own, ready for all runs of this process. */
import type { BackendContents } from "../../engine/contract/invariant.ts";
import { loadProgram, type Program } from "../nodejs/program/program.ts";
import type { Hashed } from "../nodejs/work/hash-watch.ts";
import type { Names } from "../../engine/world/sockets/names.ts";
import type { ServerFiles } from "./installed/data-folder.ts";
import type { StoreAccess } from "./store-access.ts";
import type { TroubleSource } from "./trouble.ts";
import { simulatorFile } from "../nodejs/host/paths.ts";

export interface BackendRun extends TroubleSource {
  /** The host names of the run, once it has begun. */
  readonly names: () => Names;
  /** Whether the plan has the rule `idle-sleep`. */
  readonly sleepsWhenIdle: boolean;
  /** Whether the plan has the rule `slow-idle-ticks`. */
  readonly hasSlowTicks?: boolean;
  /** Ends the run with an error, for a failure that is no bug of the system under test. */
  readonly abort: (error: Error) => void;
  /** A route of `http()` is about to handle a POST or PATCH. @returns what to call when it has */
  readonly watchRoute?: (machine: string, request: string, state: unknown) => (() => void) | undefined;
}

export interface BackendProgram extends Program {
  /** Further host names of its machine. */
  readonly aliases?: readonly string[];
  /** What it holds at the end of the run, for invariants. */
  readonly contents?: () => Omit<BackendContents, "machine">;
  /** Called before the programs are ended. Keeps a database running for invariants. */
  readonly keep?: () => KeptDatabase;
  /** For reading and undoing effects. */
  readonly store?: StoreAccess;
}

export interface KeptDatabase {
  readonly kind: string;
  readonly query: (request: never) => unknown;
  readonly close?: () => void;
  /** For an installed server: shuts it down, and gives its files. @throws BackendError */
  readonly save?: () => ServerFiles;
}

/** Prepares a run, and returns what the machine executes in each of its incarnations. */
export type BackendMachine = ((run: BackendRun) => BackendProgram) & {
  /** What its user should know about how it was loaded. */
  readonly notes?: readonly string[];
  /** What the programs of its setup have hashed. It is kept with what they stored, since they do not run again. */
  readonly hashed?: readonly Hashed[] | undefined;
  /** Stands for what it holds at the start of a run, if the machine file does not say all of that. */
  readonly id?: string;
  /** Awaited before each run, for what only a thread that runs plans needs. */
  readonly prepare?: () => Promise<void>;
  /** For an installed server: the folder with the files from which each run starts. */
  readonly snapshot?: () => string;
  /** For an installed server: the same machine, with other files at the start of each run. */
  readonly startingFrom?: (files: ServerFiles) => BackendMachine;
  /** Why it cannot run as a real process. */
  readonly realProblem?: string | undefined;
  /** See `System.outsideDivergence`. */
  readonly divergence?: () => string | null;
};

/** A program of the package's own, for a simulated machine: the names are those of `bundle.js`. */
export function loadBackendProgram(
  name: "http-server" | "s3-server" | "smtp-server" | "postgres-server",
): Promise<Program> {
  return loadProgram(simulatorFile(`dist/bundle/${name}.js`), { isHarness: true });
}

/** What `init ci` asks the plug-in about the systems that a project tests. */
import type { InitCiFlags } from "../routes/init.ts";

export interface CiSupport {
  /** Whether a machine file searches recorded tests, and so runs no scenario. */
  hasRecordedTests(path: string): boolean;
  needsOf(paths: readonly string[]): Promise<{ programs: string[]; servers: ServerSetup }>;
  recordedStateOf(
    cwd: string,
    files: readonly string[],
    flags: InitCiFlags,
  ): Promise<RecordedState | undefined>;
}

/** The database servers and compilers that CI must install. */
export interface ServerSetup {
  readonly debianPackages: readonly string[];
  /** Packages from conda-forge, for servers that Debian does not provide. */
  readonly condaPackages: readonly string[];
  /** The shell commands that install them on Debian. */
  commands(sudo: string): string[];
}

/** The shell commands that recreate the recorded state. They run in the project folder. */
export interface RecordedState {
  /** Commands that start and seed the databases. */
  readonly preparation: readonly string[];
  readonly commands: readonly string[];
  /** Commands that copy the recorded state into the checkout at `$project`. */
  readonly sharing: readonly string[];
  /** The environment variables that must be set as CI secrets. */
  readonly variables: readonly string[];
  /** Messages that tell the user what remains to be set up. */
  readonly remarks: readonly string[];
}

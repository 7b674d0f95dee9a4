/** The team's own commands for migrations and seeds. */

/** What `program()` returns. It reaches the server by the machine's name, and has to exit with code 0. */
export interface SetupProgram {
  readonly program: string;
  readonly args?: readonly string[];
  /** The lines that it reads from `process.stdin`, such as a password. */
  readonly stdin?: readonly string[];
  readonly env?: Readonly<Record<string, string | number | boolean>>;
  readonly envFile?: string | readonly string[];
  readonly forward?: Readonly<Record<string, string>>;
  /** From the system's own file. By default the folder of that file. */
  readonly cwd?: string;
  readonly replace?: Readonly<Record<string, string>>;
  /** Runs it as a real process, for a tool that cannot run in the simulator. */
  readonly real?: boolean;
}

/** Programs that run once, in order. Each run starts from a copy of what they leave in the server. */
export type Setup = SetupProgram | readonly SetupProgram[];

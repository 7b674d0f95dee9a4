/** Types for the `setup` option, which runs the user's own migration and seed programs. */

/**
 * A setup program, as returned by `program()`. It connects to the server by machine name, and must exit with
 * code 0.
 */
export interface SetupProgram {
  readonly program: string;
  readonly args?: readonly string[];
  /** The lines that the program reads from `process.stdin`, such as a password. */
  readonly stdin?: readonly string[];
  readonly env?: Readonly<Record<string, string | number | boolean>>;
  readonly envFile?: string | readonly string[];
  readonly forward?: Readonly<Record<string, string>>;
  /** The working directory, relative to the machine file. Default: the machine file's folder. */
  readonly cwd?: string;
  readonly replace?: Readonly<Record<string, string>>;
  /** Runs the program as a real process. Use this for tools that cannot run in the simulator. */
  readonly real?: boolean;
}

/**
 * Programs that run once, in order. Each run starts from a copy of the data that they leave in the server.
 */
export type Setup = SetupProgram | readonly SetupProgram[];

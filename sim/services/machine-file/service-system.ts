/** What a user writes of the services that run in production: which machines there are, what clients do, what must never happen. */
import type { Model } from "../../engine/check/models/model.ts";
import type { Call } from "../../engine/contract/call.ts";
import type { Data } from "../../engine/contract/history.ts";
import type { RunRecord } from "../../engine/contract/invariant.ts";
import type { OwnInvariant, OwnViolation } from "../../engine/contract/invariant-file.ts";
import type { OwnVariant } from "../../engine/registry/custom/own-system.ts";
import type { Draw } from "../../engine/kernel/draw.ts";
import type { S3Machine } from "../backends/s3/s3-machine.ts";
import type { SmtpMachine } from "../backends/smtp/smtp-machine.ts";
import type { HttpMachine } from "../backends/http/http-machine.ts";
import type { MongodbMachine } from "../backends/installed/servers/mongodb-machine.ts";
import type { MysqlMachine } from "../backends/installed/servers/mysql-machine.ts";
import type { RedisMachine } from "../backends/installed/servers/redis-machine.ts";
import type { PostgresMachine } from "../backends/postgres/postgres-machine.ts";
import type { ProgramReports } from "../../engine/contract/program-reports.ts";
import type { PartialFailureSettings, RaceSettings, ScaleOutSettings } from "../trials/settings.ts";
import type { CheckLevels } from "../calls/checks/check-levels.ts";

/** What stands under a name in `machines`: a program of the user's own, or a backend. */
export type Machine =
  | ServiceProgram
  | NamedMachine
  | HttpMachine
  | S3Machine
  | SmtpMachine
  | PostgresMachine
  | RedisMachine
  | MysqlMachine
  | MongodbMachine;

/** A program that has to know the name of its machines. */
export interface NamedMachine {
  readonly named: (service: string) => ServiceProgram;
  /** Where it lets clients in when it is ready. */
  readonly port?: number;
}

/** What a machine runs. */
export interface ServiceProgram {
  /**
   * A file, as `./src/server.ts`, from the folder of the system's own file; or the name of a command that a package brings, as
   * `npx` would start it.
   */
  readonly program: string;
  /** How many machines run it, 1 by default. All of them are reached by the service's name. */
  readonly count?: number;
  readonly args?: readonly string[];
  readonly env?: Environment;
  /** Files of variables, such as `.env.example`, from the system's own file. Later files win, and `env` wins over all. */
  readonly envFile?: string | readonly string[];
  /** Redirects connections to addresses that are fixed in its code: `{ "localhost:5432": "db:5432" }`. The first may be the path of a Unix socket. */
  readonly forward?: Readonly<Record<string, string>>;
  /** Lets other machines reach a program that listens only on localhost, as a reverse proxy would. */
  readonly expose?: boolean;
  /** The folder in which it is started, as `process.cwd()`, from the system's own file. By default that of the program. */
  readonly cwd?: string;
  /**
   * Packages to load in place of others, as `{ bcrypt: "bcryptjs" }`, also where a dependency asks for them. A path starts at the
   * folder of the system's own file.
   */
  readonly replace?: Readonly<Record<string, string>>;
  /**
   * Programs that run on the machine before it, in order and at each start, as in `npm run migrate && npm start`. They have its
   * `env`, `cwd`, `forward` and `replace`, and may have `args`, `env`, `envFile` and `cwd` of their own. If one fails, the start fails.
   */
  readonly before?: readonly ServiceProgram[];
  /**
   * Like `before`, but once for each disk, as an installation that writes files. What they write survives a crash. Tables and rows
   * of a database server belong into the `setup` of that.
   */
  readonly setup?: readonly ServiceProgram[];
  /** Only in `before` or a `setup`: the lines that it reads from `process.stdin`, such as a password. */
  readonly stdin?: readonly string[];
  /** Folders that exist on the machine from the start, such as the mount point of a volume. From the system's own file. */
  readonly folders?: readonly string[];
  /**
   * A JSON file that gives some files of the machine another first content, as `cache-sim record` writes it:
   * `{ "./data/app.db": "app.db", "./uploads/a.png": null }`. A key starts at the system's own file, a value at the JSON file, and
   * null is no file.
   */
  readonly files?: string;
  /**
   * What commands print that it runs with `child_process`, by their first words: `{ "git rev-parse": "1a2b3c" }`. They succeed,
   * and do nothing else.
   */
  readonly commands?: Readonly<Record<string, string>>;
  /** Whether it is started again when it has ended; `always` by default. */
  readonly restart?: Restart;
  /** Only in the `setup` of a server: runs it as a real process, for a tool that cannot run in the simulator. */
  readonly real?: boolean;
}

export type Environment = Readonly<Record<string, string | number | boolean>>;

export interface ServiceVariant extends OwnVariant {
  /** For all machines, besides their own. */
  readonly env?: Environment;
}

export type Restart = "always" | "on-failure" | "no";

/** What the function that does an operation is given. */
export interface ServiceCall<Input = Data> {
  readonly input: Input;
  /** Where the client is to go: a machine of the first service. All others are reached by their names. */
  readonly machine: string;
  /** One of the scenario's keys, with `isKeyed`. */
  readonly key: string;
  /** 2 for the second user of the search for races: see `races.users`. */
  readonly user?: number | undefined;
  /** Aborted when the client has waited long enough. */
  readonly signal: AbortSignal;
}

export interface ServiceOperation<Input = Data> {
  /** How often clients choose it, in proportion to the others; 1 without it, 0 for never. */
  readonly weight?: number;
  /**
   * What it is called with: JSON data, drawn from `draw` alone, each draw with a label of its own; null without it.
   *
   * @param operation the operation's own name, as `c1#7`: unique in the run
   */
  readonly input?: (draw: Draw, operation: string) => Input;
  /**
   * Does it, on a machine of the clients, with `fetch` or any client from npm. What it returns is the operation's output: JSON data, or a
   * `Response`, of which status and body count. Nobody knows what has happened when it throws, or when the answer is a 5xx.
   */
  readonly run: (call: ServiceCall<Known<Input>>) => unknown;
}

/** An input whose type is not known may be used as it is: the compiler infers it where the type of `draw` is written down. */
// oxlint-disable-next-line typescript/no-explicit-any
type Known<Input> = unknown extends Input ? any : Input;

/** A finished run of services. */
export type ServiceRun = RunRecord & ProgramReports & { readonly calls: readonly Call[] };

/** Says what is wrong with a run: in a sentence, or with the operations that prove it. Nothing when all is well. */
export type ServiceInvariant = (run: ServiceRun) => string | readonly (string | OwnViolation)[] | undefined;

export interface ServiceSystem<Inputs extends object = Readonly<Record<string, Data>>> {
  /** One line for lists. */
  readonly summary?: string;
  /** What runs on which machines, by the name under which the others reach it. Clients go to the first. */
  readonly machines: Readonly<Record<string, Machine>>;
  readonly operations: { readonly [F in keyof Inputs]: ServiceOperation<Inputs[F]> };
  /**
   * The operation, without an input, that each machine of the first service is asked at the end, when all must have recovered. It has
   * to change nothing: a client whose connection broke asks again.
   */
  readonly audit?: string;
  /** What must be true of each run, by a name that says it. */
  readonly invariants?: Readonly<Record<string, ServiceInvariant | OwnInvariant>>;
  /** The same services with other settings, by name, as for a defect to find; one way without it. */
  readonly variants?: Readonly<Record<string, ServiceVariant>>;
  /** How one key behaves when one operation follows the other: see `cache-sim/system`. */
  readonly model?: string | Model;
  /** For operations that are transactions: the isolation level that they keep; see `cache-sim/system`. */
  readonly isolation?: string;
  /** What each key is in the beginning; the model's own without it. */
  readonly initial?: Data;
  /** Whether each operation is about one of the scenario's keys. By default it is when there is a model. */
  readonly isKeyed?: boolean;
  /**
   * When the faults end, the instances of the first service that it `needs` are healed, and the others keep a fault. A client of each
   * healed instance then repeats these operations, one after the other, until each has succeeded. By default only the `audit` must.
   */
  readonly progress?: { readonly needs: "one" | "majority" | "all"; readonly operations: readonly string[] };
  /**
   * With `disk-loss`, one machine at a time may restart with an empty disk. A database server never does. Default:
   * every crash keeps what was synced.
   */
  readonly survives?: readonly "disk-loss"[];
  /**
   * By how many millionths one clock may run faster or slower than the others, in the shipped scenarios. 0 for no drift. Default:
   * 50,000, which is 5 %.
   */
  readonly clockDriftPpm?: number;
  /**
   * The wall time at which each run begins: a text such as `"2026-12-31T09:30:00Z"`, a `Date`, or milliseconds since 1970. Default:
   * 2026-01-01, or the end of the recording of `recorded()` if that is later.
   */
  readonly startsAt?: string | number | Date | undefined;
  /** Whether clients wait while no machine of the first service is up. Otherwise their operations are refused. Default: true. */
  readonly clientsWait?: boolean;
  /** True if no write is meant to succeed. Otherwise a campaign in which clients write, and always in vain, fails. */
  readonly isReadOnly?: boolean;
  /**
   * How many generated writing operations work without faults, as `init` has counted them. A campaign does not start if fewer do.
   * Default: any number.
   */
  readonly workingWrites?: number;
  /** How many writes the searches can try, as `init` or `record` has counted them. No search starts if fewer can be tried. Default: any number. */
  readonly searchedWrites?: number;
  /** Makes built-in checks failures or turns them off, as `{ "no-leaks": "fail" }`. By default they warn. */
  readonly checks?: CheckLevels;
  /** Settings of the search for races, and the findings that are accepted. */
  readonly races?: RaceSettings;
  /** The same for the search for partial failures. */
  readonly partialFailures?: PartialFailureSettings;
  /** The same for the comparison of one instance with two. */
  readonly scaleOut?: ScaleOutSettings;
  /** Whether invariants get `calls`. It makes every run slower. */
  readonly recordsCalls?: boolean;
  /** Whether invariants can call `effectsOf`. It makes every run slower. */
  readonly recordsEffects?: boolean;
}

/** Says what a system of services is made of. A file that only `simulate()` runs needs no `operations`. */
export function defineSystem<Inputs extends Readonly<Record<string, unknown>>>(
  system: Omit<ServiceSystem<Inputs>, "operations"> & {
    readonly operations?: ServiceSystem<Inputs>["operations"];
  },
): ServiceSystem<Inputs> {
  return (system.operations === undefined ? { ...system, operations: {} } : system) as ServiceSystem<Inputs>;
}

/** What a machine runs: a file, or a command from npm, and with which settings. */
export function program(file: string, settings: Omit<ServiceProgram, "program"> = {}): ServiceProgram {
  return { program: file, ...settings };
}

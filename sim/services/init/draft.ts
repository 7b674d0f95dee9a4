/**
 * The draft is `init`'s current model of the user's system. It is built from the project's files and
 * corrected after each boot.
 */
import { statSync } from "node:fs";
import { tryOr } from "../../engine/kernel/try-or.ts";
import { readEnvFile, readUserText } from "../../engine/files/env-file.ts";
import { filterFields } from "../workloads/openapi/json.ts";
import type { Question } from "./questions.ts";
import { relative } from "../nodejs/host/paths.ts";

export class InitError extends Error {
  override readonly name = "InitError";
}

export type Variables = Record<string, string>;

/** Describes how to start a Node.js program. */
export interface Launch {
  /** An absolute path, or the name of a command that a package provides. */
  readonly program: string;
  readonly args: readonly string[];
  readonly env: Readonly<Variables>;
  readonly stdin?: readonly string[];
  /** The absolute working directory. Defaults to the folder of the program's package. */
  readonly cwd?: string;
}

export interface App {
  readonly name: string;
  /** The absolute path of the app's package folder. */
  readonly folder: string;
  launch: Launch;
  readonly envFiles: readonly string[];
  /** The variables from `envFiles`, and from any `.env` file that the program may load itself. */
  readonly fromFiles: Readonly<Variables>;
  /**
   * The variables in `fromFiles` that do not come from an example file. They must never be written to the
   * machine file.
   */
  readonly secrets: Readonly<Variables>;
  /** The environment variables that the machine file sets. */
  readonly env: Variables;
  /** The variables in `env` that the user supplied, which `init` must not change. */
  fixed?: Readonly<Variables>;
  /**
   * The names of variables that the user's machine file computes. Their values are in both `fromFiles` and
   * `secrets`.
   */
  readonly computed?: readonly string[];
  readonly forward: Record<string, string>;
  expose: boolean;
  /** The app's other host names in Docker Compose. */
  readonly aliases: readonly string[];
  readonly healthPath?: string | undefined;
  readonly count?: number;
  /** Steps that run on the app's machine before each start of the app. */
  before?: readonly Launch[];
  /** The absolute paths of folders that must exist when the app starts. */
  folders?: readonly string[];
  /** The stubbed output of each shell command that the app runs. */
  commands?: Readonly<Variables>;
  /**
   * Whether the first account is created by an HTTP request, in which case `init` must not create one through
   * variables.
   */
  hasSetupPage?: boolean;
  readonly restart?: "no" | "on-failure" | undefined;
}

export type Kind = "postgres" | "mysql" | "mongodb" | "redis" | "smtp" | "s3" | "http";

export interface Backend {
  readonly name: string;
  readonly kind: Kind;
  readonly aliases: string[];
  /** The localhost ports on which Docker Compose publishes this backend. */
  readonly published: readonly number[];
  readonly settings: {
    port?: number;
    mailboxPort?: number;
    password?: string;
    database?: string;
    replicaSet?: string;
    persistence?: string;
    connectionsMax?: number;
    config?: Variables;
    buckets?: string[];
    users?: Variables;
  };
  /** Whether this backend is already declared in the user's machine file. */
  readonly isGiven?: boolean;
  /** Set if the user's machine file declares this backend as PGlite. */
  readonly isPglite?: true;
  /** Set if the user's machine file declares this backend as `cache()`. */
  readonly isCache?: true;
  readonly fixed?: Readonly<Backend["settings"]>;
  /**
   * Alternative ways to create the tables: a path to SQL, or programs to run. The first is used, and dropped
   * if it fails.
   */
  migrations: (string | readonly Launch[])[];
  seeds: readonly Launch[];
  /** The database users that Docker Compose creates. */
  users?: Variables;
  /** The routes that were called on this HTTP stub, such as `POST /charges`. */
  readonly routes: Set<string>;
  /** The fields of this HTTP stub's responses, in addition to `id`. */
  answer?: Readonly<Record<string, unknown>>;
  /** A description of the real service that this stub replaces. */
  standsFor?: string;
  /** Whether this stub breaks the program, and so stays commented out even though the program calls it. */
  isHarmful?: boolean;
  /** Why this backend is commented out in the machine file. */
  leftOut?: string | undefined;
}

/** The commands or SQL that the user gave with `--setup` to prepare the database. */
export interface Setup {
  /** The absolute path of an SQL file or folder, which is applied before `steps`. */
  readonly schema?: string | undefined;
  readonly steps: readonly Launch[];
  /**
   * Whether the user's `--setup` creates the tables. If so, `init` does not try the migrations that it found.
   */
  readonly migrates: boolean;
}

export interface Draft {
  /** The folder that contains the machine file. */
  readonly root: string;
  /** Clients send their requests to the first app. */
  readonly apps: [App, ...App[]];
  readonly backends: Backend[];
  /** Messages for the user, one sentence each. */
  readonly notes: Set<string>;
  /**
   * Questions about possible causes of a failed start. If the program does not start, the user is asked the
   * first one.
   */
  questions?: Question[];
  /**
   * The user's `--setup`. It runs on the first database server or, if there is none, on the first app's
   * machine.
   */
  setup?: Setup | undefined;
  setupProblem?: string;
}

export const variablesOf = ({ fromFiles, env }: App): Variables => ({ ...fromFiles, ...env });
/**
 * Returns the variables that are set when the program starts, which excludes a `.env` file that the program
 * loads itself.
 */
export const startVariables = ({ envFiles, env }: App): Variables =>
  Object.assign({}, ...envFiles.map((file) => readEnvFile(file, file)), env) as Variables;
export const isSecret = ({ secrets, env }: App, name: string): boolean => name in secrets && !(name in env);

export const isFixed = ({ fixed = {}, computed = [] }: App, name: string): boolean =>
  name in fixed || computed.includes(name);

export function isFile(path: string): boolean {
  return tryOr(() => statSync(path).isFile(), false);
}

export const textAt = (path: string): string | undefined =>
  isFile(path) ? readUserText(path, path) : undefined;

/** Returns `path` relative to `root`, in the form that machine files use: `./src/server.ts`. */
export function pathFrom(root: string, path: string): string {
  const parts = relative(root, path).split("/").filter(Boolean);
  return (parts[0] === ".." ? parts : [".", ...parts]).join("/");
}

/** Returns a valid, unused machine name that is as close to `wanted` as possible. */
export function freeName(wanted: string, taken: readonly { readonly name: string }[]): string {
  const plain =
    wanted
      .toLowerCase()
      .replaceAll(/[^a-z\d.]+|\.(?![a-z])/g, "-")
      .slice(0, 56)
      .replaceAll(/^[^a-z]+|[-.]+$/g, "") || "service";
  const names = new Set(["clients", "cluster", "localhost", ...taken.map(({ name }) => name)]);
  let name = plain;
  for (let count = 2; names.has(name); count++) name = `${plain}${count}`;
  return name;
}

export const publicVariables = (app: App): Record<string, string> =>
  filterFields(variablesOf(app), (value, name) => value !== "" && !isSecret(app, name));

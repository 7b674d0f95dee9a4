/** The copies of databases that `cache-sim record` writes, and the option `data` loads: one line about the copy, then its statements. */
import { readFileSync } from "node:fs";
import { hashOf } from "../../engine/files/disk-cache.ts";
import { tryJson } from "../../engine/text/try-json.ts";
import { dirname, resolve } from "../nodejs/host/paths.ts";
import { BackendError } from "./backend-error.ts";
import type { ServerProfile } from "./settings/profile.ts";

/** Paths from the folder of the machine file. */
export type Data = string | readonly string[];

export interface CopyHead {
  readonly kind: "postgres" | "mysql" | "mongodb" | "redis";
  readonly database?: string | undefined;
  /** The recorded login, for the machines that check it. */
  readonly user?: string | undefined;
  readonly password?: string | undefined;
  /** The settings of the server on which programs depend. Those of the machine file win. */
  readonly config?: Readonly<Record<string, string | number>>;
  /** What the recorded server reported about itself. Older copies lack it. */
  readonly server?: ServerProfile;
  /** PostgreSQL: the roles that log in as themselves. Any other login becomes the superuser. */
  readonly restrictedRoles?: readonly string[];
  /** PostgreSQL: the locale by which texts sort, unless they sort by their bytes. */
  readonly locale?: string | undefined;
  /** For the user: what the copy lacks. */
  readonly notes?: readonly string[];
}

export interface Copy extends CopyHead {
  /** As the machine file has it. */
  readonly name: string;
  readonly body: Buffer;
}

/** A comment in SQL. The number is the version of the format. */
const MARK = "-- cache-sim copy 1 ";
const RECORD_AGAIN = "run `cache-sim record` to make it";

export const headLine = (head: CopyHead): string => `${MARK}${JSON.stringify(head)}\n`;

/** @param file of the system @throws BackendError */
export function readCopies(file: string, kind: CopyHead["kind"], data: Data = []): Copy[] {
  return [data].flat().map((name) => {
    const bytes = readBytes(resolve(dirname(file), name), name);
    const end = bytes.indexOf("\n");
    const head = headOf(bytes.toString("utf8", 0, end));
    if (head?.kind !== kind)
      throw new BackendError(`data: ${name} is not a database copy for ${kind}(): ${RECORD_AGAIN}`);
    return { ...head, name, body: bytes.subarray(end + 1) };
  });
}

/** Reads them when they are first needed: a command may only ask which server a machine has. */
export function copiesOnDemand(file: string, kind: CopyHead["kind"], data: Data = []): () => Copy[] {
  let copies: Copy[] | undefined;
  return () => (copies ??= readCopies(file, kind, data));
}

export const idsOf = (copies: readonly Copy[]): unknown =>
  copies.map(({ body, ...head }) => [hashOf(JSON.stringify(head)), hashOf(body)]);

export const notesOf = (copies: readonly Copy[]): string[] =>
  copies.flatMap(({ name, notes = [] }) => notes.map((note) => `${name}: ${note}`));

function readBytes(path: string, name: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw new BackendError(
      code === "ENOENT"
        ? `data: there is no ${name}. A copy of a database stays out of git: ${RECORD_AGAIN}`
        : `data: ${name} cannot be read: ${message}`,
    );
  }
}

function headOf(line: string): CopyHead | undefined {
  return line.startsWith(MARK) ? (tryJson(line.slice(MARK.length)) as CopyHead | undefined) : undefined;
}

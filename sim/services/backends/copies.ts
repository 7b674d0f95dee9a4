/**
 * Reads the database copies that `cache-sim record` writes and the `data` option loads: a header line, then
 * statements.
 */
import { readFileSync } from "node:fs";
import { hashOf } from "../../engine/files/disk-cache.ts";
import { tryJson } from "../../engine/text/try-json.ts";
import { dirname, resolve } from "../nodejs/host/paths.ts";
import { BackendError } from "./backend-error.ts";
import type { ServerProfile } from "./settings/profile.ts";
import type { DatabaseKind } from "./needs.ts";

/** Paths of database copies, relative to the machine file's folder. */
export type Data = string | readonly string[];

export interface CopyHead {
  readonly kind: DatabaseKind;
  readonly database?: string | undefined;
  /** The recorded login, for servers that check credentials. */
  readonly user?: string | undefined;
  readonly password?: string | undefined;
  /** Server settings that programs depend on. Settings in the machine file override them. */
  readonly config?: Readonly<Record<string, string | number>>;
  /** The recorded server's version and settings. Missing in older copies. */
  readonly server?: ServerProfile;
  /** PostgreSQL: the roles that log in as themselves. Any other login becomes the superuser. */
  readonly restrictedRoles?: readonly string[];
  /** PostgreSQL: the locale used to sort text. Undefined means byte order. */
  readonly locale?: string | undefined;
  /** Messages that tell the user what is missing from the copy. */
  readonly notes?: readonly string[];
}

export interface Copy extends CopyHead {
  /** The copy's path, as written in the machine file. */
  readonly name: string;
  readonly body: Buffer;
}

/** The prefix of the header line, written as an SQL comment. The number is the format version. */
const MARK = "-- cache-sim copy 1 ";
const RECORD_AGAIN = "run `cache-sim record` to make it";

export const headLine = (head: CopyHead): string => `${MARK}${JSON.stringify(head)}\n`;

/** @param file the machine file, which paths are relative to @throws BackendError */
export function readCopies(file: string, kind: DatabaseKind, data: Data = []): Copy[] {
  return [data].flat().map((name) => {
    const bytes = readBytes(resolve(dirname(file), name), name);
    const end = bytes.indexOf("\n");
    const head = headOf(bytes.toString("utf8", 0, end));
    if (head?.kind !== kind)
      throw new BackendError(`data: ${name} is not a database copy for ${kind}(): ${RECORD_AGAIN}`);
    return { ...head, name, body: bytes.subarray(end + 1) };
  });
}

/** Reads the copies lazily, because some commands only need to know which server a machine uses. */
export function copiesOnDemand(file: string, kind: DatabaseKind, data: Data = []): () => Copy[] {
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

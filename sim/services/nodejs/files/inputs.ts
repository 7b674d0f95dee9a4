/**
 * Reads host files and records what was found. Runs and workloads must read all project files through this
 * module, or `cached-result.ts` would miss changes to them.
 *
 * The record covers the whole thread, because modules and their paths are looked up only once per thread.
 */
import { closeSync, openSync, readdirSync, readFileSync, readSync, type Stats, statSync } from "node:fs";
import { tryOr } from "../../../engine/kernel/try-or.ts";
import { hashOf } from "../../../engine/files/disk-cache.ts";
import { TEMPORARY_FOLDER } from "../../../engine/files/disk-cache-settings.ts";
import { withoutPool } from "../../../engine/files/without-pool.ts";
import { memoized } from "../../../engine/kernel/collections.ts";
import { hostPath, realPath } from "../host/paths.ts";
import { isSpelledExactly } from "../host/spelling.ts";

/**
 * Maps each file system access, written as "KIND PATH" such as "stat /app/a.js", to a fingerprint of its
 * result.
 */
export type Inputs = ReadonlyMap<string, string>;

/** The project's own files that programs have read or loaded in this thread. They may hold secrets. */
export const readFiles = new Set<string>();

const seen = new Map<string, string>();
/** The current fingerprint of each file access, memoized until the next call to `lookAgain`. */
const recent = new Map<string, string>();
/** One map per running `withOwnInputs` call, which collects the lookups made during that call. */
const watchers = new Set<Map<string, string>>();

/** The fingerprint for a file that changed between two reads. It equals no real fingerprint. */
const CHANGED = "changed meanwhile";
const UNKNOWN = "process ";

export function noteRead(path: string): void {
  if (!path.includes("/node_modules/")) readFiles.add(path);
}

function note(input: string, fingerprint: string): void {
  for (const notes of [seen, ...watchers])
    notes.set(input, (notes.get(input) ?? fingerprint) === fingerprint ? fingerprint : CHANGED);
}

const codeOf = (error: unknown): string => String((error as NodeJS.ErrnoException).code);

interface FileAccess<T> {
  readonly at: (path: string) => T;
  readonly textOf: (found: T) => string;
}

const FILE: FileAccess<Buffer> = { at: (path) => readFileSync(hostPath(path)), textOf: hashOf };
/** The fingerprint omits timestamps, because programs never see the real timestamps of project files. */
const STAT: FileAccess<Stats | undefined> = {
  at(path) {
    const found = statSync(hostPath(path), { throwIfNoEntry: false });
    return found !== undefined && isSpelledExactly(path) ? found : undefined;
  },
  textOf: (found) => (found === undefined ? "" : `${found.mode} ${found.isFile() ? found.size : ""}`),
};
const LIST: FileAccess<string[]> = {
  at: (path) => readdirSync(hostPath(path)).sort(),
  textOf: (names) => hashOf(names.join("/")),
};
const REAL: FileAccess<string> = { at: realPath, textOf: (path) => path };
const PROCESS: FileAccess<string> = { at: () => TEMPORARY_FOLDER, textOf: (name) => name };
const ACCESSES = { file: FILE, stat: STAT, list: LIST, real: REAL, process: PROCESS };

/** Reads a byte range of a file. The access is recorded as `part:OFFSET:LENGTH`. */
const rangeAccess = (offset: number, length: number): FileAccess<Buffer> => ({
  at(path) {
    const [fd, bytes] = [openSync(hostPath(path), "r"), Buffer.alloc(length)];
    try {
      return bytes.subarray(0, readSync(fd, bytes, 0, length, offset));
    } finally {
      closeSync(fd);
    }
  },
  textOf: hashOf,
});

function noted<T>(
  kind: keyof typeof ACCESSES | `part:${string}`,
  { at, textOf }: FileAccess<T>,
  path: string,
): T {
  try {
    const found = at(path);
    note(`${kind} ${path}`, textOf(found));
    return found;
  } catch (error) {
    note(`${kind} ${path}`, codeOf(error));
    throw error;
  }
}

/** The following functions throw the same errors as their `node:fs` counterparts. */
export const readInput = (path: string): Buffer => noted("file", FILE, path);
export const readInputPart = (path: string, offset: number, length: number): Buffer =>
  noted(`part:${offset}:${length}`, rangeAccess(offset, length), path);
export const readInputText = (path: string): string => withoutPool(() => readInput(path).toString());
export const statInput = (path: string): Stats | undefined => noted("stat", STAT, path);
export const listInput = (path: string): string[] => noted("list", LIST, path);
export const realInputPath = (path: string): string => noted("real", REAL, path);

export function inputExists(path: string): boolean {
  return tryOr(() => statInput(path) !== undefined, false);
}

/** Records a dependency on a file that a library reads or looks for without using this module. */
export function noteInput(path: string): void {
  note(`file ${path}`, fingerprintOf(`file ${path}`));
}

/**
 * Marks the results computed from now on as unfit for reuse by other processes. Call it after untracked file
 * reads, such as those of a real child process, or after an error that may be a temporary problem of the
 * host.
 */
export function noteUnknownInput(): void {
  note(UNKNOWN, fingerprintOf(UNKNOWN));
}

export const hasUnknownInput = (inputs: Inputs): boolean => inputs.has(UNKNOWN);

function fingerprintOf(input: string): string {
  const gap = input.indexOf(" ");
  const [kind, offset, length] = input.slice(0, gap).split(":");
  const access =
    kind === "part" ? rangeAccess(Number(offset), Number(length)) : ACCESSES[kind as keyof typeof ACCESSES];
  const { at, textOf } = access as FileAccess<unknown>;
  try {
    return withoutPool(() => textOf(at(input.slice(gap + 1))));
  } catch (error) {
    return codeOf(error);
  }
}

export const inputsSoFar = (): Inputs => seen;

/**
 * Runs `work` and also returns the files that it read. `work` must not rely on files that the thread read
 * earlier.
 */
export async function withOwnInputs<T>(work: () => Promise<T>): Promise<readonly [T, Inputs]> {
  const notes = new Map<string, string>();
  watchers.add(notes);
  try {
    return [await work(), notes];
  } finally {
    watchers.delete(notes);
  }
}

const currentFingerprint = (input: string): string => memoized(recent, input, () => fingerprintOf(input));
const pathOf = (input: string): string => input.slice(input.indexOf(" ") + 1);

export function areUnchanged(inputs: Inputs): boolean {
  for (const [input, fingerprint] of inputs) if (currentFingerprint(input) !== fingerprint) return false;
  return true;
}

/**
 * Returns the paths of the recorded files that have changed. An entry from `noteUnknownInput` has an empty
 * path.
 */
export const changedPaths = (inputs: Inputs): string[] =>
  [...inputs].flatMap(([input, fingerprint]) =>
    currentFingerprint(input) === fingerprint ? [] : pathOf(input),
  );

/** Returns the same file accesses with their current fingerprints. */
export const asNow = (inputs: Inputs): Inputs =>
  new Map([...inputs.keys()].map((input) => [input, currentFingerprint(input)]));

/** Removes the recorded file accesses that depend on the contents or sizes of `files`. */
export const withoutContentsOf = (files: ReadonlySet<string>, inputs: Inputs): Inputs =>
  new Map([...inputs].filter(([input]) => input.startsWith("real ") || !files.has(pathOf(input))));

/**
 * Forgets the memoized file fingerprints, so that files are read again. Call this before loading another
 * system under test.
 */
export function lookAgain(): void {
  recent.clear();
}

export function forgetInputs(): void {
  for (const notes of [readFiles, seen, recent]) notes.clear();
}

/** Records the file accesses of a reused result as if this thread had made them. */
export function adoptInputs(inputs: Inputs): void {
  for (const [input, fingerprint] of inputs) note(input, fingerprint);
}

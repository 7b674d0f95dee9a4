/**
 * Reads the files of this computer, and notes what this thread has found there. Whatever a run or a workload learns from the project
 * must pass through here, or `cached-result.ts` would not notice that it has changed.
 *
 * The notes are for the whole thread, since modules and their paths are looked up only once in it.
 */
import { closeSync, openSync, readdirSync, readFileSync, readSync, type Stats, statSync } from "node:fs";
import { hashOf } from "../../../engine/files/disk-cache.ts";
import { TEMPORARY_FOLDER } from "../../../engine/files/disk-cache-settings.ts";
import { withoutPool } from "../../../engine/files/without-pool.ts";
import { memoized } from "../../../engine/kernel/collections.ts";
import { hostPath, realPath } from "../host/paths.ts";
import { isSpelledExactly } from "../host/spelling.ts";

/** By the kind of look, a space, and the path: what it has shown. */
export type Inputs = ReadonlyMap<string, string>;

/** The project's own files that programs have read or loaded in this thread. They may hold secrets. */
export const readFiles = new Set<string>();

const seen = new Map<string, string>();
/** What the disk has shown since `lookAgain`. */
const recent = new Map<string, string>();
/** Each gets what is noted during one piece of work. */
const watchers = new Set<Map<string, string>>();

/** No look shows this. */
const CHANGED = "changed meanwhile";
const UNKNOWN = "process ";

export function noteRead(path: string): void {
  if (!path.includes("/node_modules/")) readFiles.add(path);
}

function note(input: string, shown: string): void {
  for (const notes of [seen, ...watchers])
    notes.set(input, (notes.get(input) ?? shown) === shown ? shown : CHANGED);
}

const codeOf = (error: unknown): string => String((error as NodeJS.ErrnoException).code);

interface Look<T> {
  readonly at: (path: string) => T;
  readonly textOf: (found: T) => string;
}

const FILE: Look<Buffer> = { at: (path) => readFileSync(hostPath(path)), textOf: hashOf };
/** Programs see no times of the project's files. */
const STAT: Look<Stats | undefined> = {
  at(path) {
    const found = statSync(hostPath(path), { throwIfNoEntry: false });
    return found !== undefined && isSpelledExactly(path) ? found : undefined;
  },
  textOf: (found) => (found === undefined ? "" : `${found.mode} ${found.isFile() ? found.size : ""}`),
};
const LIST: Look<string[]> = {
  at: (path) => readdirSync(hostPath(path)).sort(),
  textOf: (names) => hashOf(names.join("/")),
};
const REAL: Look<string> = { at: realPath, textOf: (path) => path };
const PROCESS: Look<string> = { at: () => TEMPORARY_FOLDER, textOf: (name) => name };
const LOOKS = { file: FILE, stat: STAT, list: LIST, real: REAL, process: PROCESS };

/** The kind of this look is `part:OFFSET:LENGTH`. */
const partLook = (offset: number, length: number): Look<Buffer> => ({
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

function noted<T>(kind: keyof typeof LOOKS | `part:${string}`, { at, textOf }: Look<T>, path: string): T {
  try {
    const found = at(path);
    note(`${kind} ${path}`, textOf(found));
    return found;
  } catch (error) {
    note(`${kind} ${path}`, codeOf(error));
    throw error;
  }
}

/** These throw as their counterparts of `node:fs` do. */
export const readInput = (path: string): Buffer => noted("file", FILE, path);
export const readInputPart = (path: string, offset: number, length: number): Buffer =>
  noted(`part:${offset}:${length}`, partLook(offset, length), path);
export const readInputText = (path: string): string => withoutPool(() => readInput(path).toString());
export const statInput = (path: string): Stats | undefined => noted("stat", STAT, path);
export const listInput = (path: string): string[] => noted("list", LIST, path);
export const realInputPath = (path: string): string => noted("real", REAL, path);

export function inputExists(path: string): boolean {
  try {
    return statInput(path) !== undefined;
  } catch {
    return false;
  }
}

/** For a file that a library reads, or looks for. */
export function noteInput(path: string): void {
  note(`file ${path}`, shownBy(`file ${path}`));
}

/**
 * Something has read what nobody knows, as a real process does. Or something has gone wrong whose cause may lie in this computer, and
 * may pass. So nothing that follows from it holds beyond this process.
 */
export function noteUnknownInput(): void {
  note(UNKNOWN, shownBy(UNKNOWN));
}

export const hasUnknownInput = (inputs: Inputs): boolean => inputs.has(UNKNOWN);

function shownBy(input: string): string {
  const gap = input.indexOf(" ");
  const [kind, offset, length] = input.slice(0, gap).split(":");
  const look = kind === "part" ? partLook(Number(offset), Number(length)) : LOOKS[kind as keyof typeof LOOKS];
  const { at, textOf } = look as Look<unknown>;
  try {
    return withoutPool(() => textOf(at(input.slice(gap + 1))));
  } catch (error) {
    return codeOf(error);
  }
}

export const inputsSoFar = (): Inputs => seen;

/** For work that reads all its files anew, so that it depends on nothing that the thread has seen before. */
export async function withOwnInputs<T>(work: () => Promise<T>): Promise<readonly [T, Inputs]> {
  const notes = new Map<string, string>();
  watchers.add(notes);
  try {
    return [await work(), notes];
  } finally {
    watchers.delete(notes);
  }
}

const shownNow = (input: string): string => memoized(recent, input, () => shownBy(input));
const pathOf = (input: string): string => input.slice(input.indexOf(" ") + 1);

export function areUnchanged(inputs: Inputs): boolean {
  for (const [input, shown] of inputs) if (shownNow(input) !== shown) return false;
  return true;
}

/** The path is empty for an unknown input. */
export const changedPaths = (inputs: Inputs): string[] =>
  [...inputs].flatMap(([input, shown]) => (shownNow(input) === shown ? [] : pathOf(input)));

/** The same looks, with what they show now. */
export const asNow = (inputs: Inputs): Inputs =>
  new Map([...inputs.keys()].map((input) => [input, shownNow(input)]));

/** Without the bytes and the sizes of these files. */
export const withoutContentsOf = (files: ReadonlySet<string>, inputs: Inputs): Inputs =>
  new Map([...inputs].filter(([input]) => input.startsWith("real ") || !files.has(pathOf(input))));

/** The results of one system have most inputs in common, so they are checked once. Call this before another is loaded. */
export function lookAgain(): void {
  recent.clear();
}

export function forgetInputs(): void {
  for (const notes of [readFiles, seen, recent]) notes.clear();
}

/** This thread uses a result that followed from these. */
export function adoptInputs(inputs: Inputs): void {
  for (const [input, shown] of inputs) note(input, shown);
}

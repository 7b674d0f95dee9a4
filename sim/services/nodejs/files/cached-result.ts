/**
 * Stores results of simulation runs on disk. A stored result is valid until a file that its thread had read
 * changes.
 */
import { randomUUID } from "node:crypto";
import { type EntryKey, readEntry, writeEntry } from "../../../engine/files/disk-cache.ts";
import { watchForFullDisk } from "../../../engine/files/full-disk.ts";
import { givenSecrets, knownSecrets } from "../../../engine/text/secrets.ts";
import {
  adoptInputs,
  areUnchanged,
  asNow,
  changedPaths,
  hasUnknownInput,
  type Inputs,
  inputsSoFar,
  lookAgain,
  noteRead,
  readFiles,
  withOwnInputs,
} from "./inputs.ts";

interface Entry {
  readonly id: string;
  readonly inputs: Inputs;
  /**
   * The files and secrets that the computation saw, so that reports redact the same secrets when the result
   * is reused.
   */
  readonly readFiles: ReadonlySet<string>;
  readonly givenSecrets: ReadonlySet<string>;
  readonly secrets: ReadonlySet<string>;
  readonly result: unknown;
}

export interface ResultOptions<T> {
  /**
   * Live objects that a stored result may refer to but that are not stored. Every call must pass them in the
   * same order.
   */
  readonly shared?: readonly object[] | undefined;
  /**
   * False if the computation runs no program, so that the result depends only on the key and the files it
   * reads.
   */
  readonly readsFiles?: boolean;
  /** Recomputes the result even if one is stored, for callers that need to observe the computation. */
  readonly isRenewed?: boolean;
  /** Returns whether a stored result may be reused. */
  readonly accepts?: ((result: T) => boolean) | undefined;
  /** Updates a stored result whose input files have changed, or returns undefined to have it recomputed. */
  readonly renew?: ((earlier: T, changedPaths: readonly string[]) => Promise<T | undefined>) | undefined;
  /** Returns whether the result is valid only until this process exits. */
  readonly isTemporary?: (result: T) => boolean;
}

/** The keys of the stored results that this thread has written or reused, by their ids. */
export const usedEntries = new Map<string, EntryKey>();

/**
 * The ids of stored results that another thread has just validated or written. They are reused even if a file
 * has changed since.
 */
export const trustedEntries = new Set<string>();

/** Environment variables that can affect a result, for example through the default locale. */
const VARIABLES = ["TZ", "LANG", "LC_ALL", "LC_MESSAGES", "NODE_OPTIONS", "CACHE_SIM_SHOW_SECRETS"];

export const variablesKey = (): EntryKey => VARIABLES.map((name) => process.env[name]);

const fullKeyOf = (key: EntryKey): EntryKey => [...key, variablesKey()];
const holds = ({ id, inputs }: Entry): boolean => trustedEntries.has(id) || areUnchanged(inputs);

export function hasCachedResult(key: EntryKey): boolean {
  const found = readEntry(fullKeyOf(key)) as Entry | undefined;
  return found !== undefined && holds(found);
}

/**
 * Returns the stored result for `key`, or computes and stores it. Errors and results that contain functions
 * or class instances are not stored. If `compute` turns an error into a result, it must call
 * `noteUnknownInput`.
 * @throws FullDiskError if the disk was full
 */
export async function cachedResult<T>(
  key: EntryKey,
  compute: () => Promise<T>,
  { shared = [], readsFiles = true, isRenewed = false, accepts, renew, isTemporary }: ResultOptions<T> = {},
): Promise<T> {
  const fullKey = fullKeyOf(key);
  const kept = isRenewed ? undefined : (readEntry(fullKey) as Entry | undefined);
  const found = kept && accepts?.(resultIn(kept, shared) as T) !== false ? kept : undefined;
  if (found !== undefined && holds(found)) {
    usedEntries.set(found.id, fullKey);
    adopt(found);
    return resultIn(found, shared) as T;
  }
  async function renewOrCompute(): Promise<T> {
    const renewed = found && (await renew?.(resultIn(found, shared) as T, changedPaths(found.inputs)));
    if (found === undefined || renewed === undefined) return compute();
    adopt({ ...found, inputs: asNow(found.inputs) });
    return renewed;
  }
  const throwIfDiskWasFull = watchForFullDisk();
  const [result, ownInputs] = await withOwnInputs(renewOrCompute).finally(throwIfDiskWasFull);
  const placeholders = shared.map(() => ({}));
  let value: unknown;
  try {
    value = copyOf(result, new Map(shared.map((each, at) => [each, placeholders[at]])));
  } catch {
    return result;
  }
  const entry: Entry = {
    id: randomUUID(),
    inputs: readsFiles ? inputsSoFar() : ownInputs,
    readFiles: readsFiles ? readFiles : new Set(),
    givenSecrets: readsFiles ? givenSecrets.values : new Set(),
    secrets: readsFiles ? knownSecrets.values : new Set(),
    result: { value, standIns: placeholders },
  };
  usedEntries.set(entry.id, fullKey);
  writeEntry(fullKey, entry, {
    isTemporary: hasUnknownInput(entry.inputs) || isTemporary?.(result) === true,
  });
  return result;
}

/**
 * Runs `edit`, which changes a file in a way that affects no run, and keeps this thread's stored results
 * valid for the new text.
 */
export function keepResultsAcross(path: string, edit: () => void): void {
  lookAgain();
  const stored = [...usedEntries.values()].map((key) => [key, readEntry(key) as Entry | undefined] as const);
  const valid = stored.filter(([, entry]) => entry !== undefined && areUnchanged(entry.inputs));
  edit();
  lookAgain();
  for (const [key, entry] of valid as [EntryKey, Entry][])
    if (!hasUnknownInput(entry.inputs) && [...new Set(changedPaths(entry.inputs))].join() === path)
      writeEntry(key, { ...entry, inputs: asNow(entry.inputs) });
}

function adopt(entry: Entry): void {
  adoptInputs(entry.inputs);
  for (const path of entry.readFiles) noteRead(path);
  for (const value of entry.givenSecrets) givenSecrets.add(value);
  for (const value of entry.secrets) knownSecrets.add(value);
}

function resultIn({ result }: Entry, shared: readonly object[]): unknown {
  const { value, standIns: placeholders } = result as { value: unknown; standIns: object[] };
  return copyOf(value, new Map(placeholders.map((placeholder, at) => [placeholder, shared[at]])));
}

/**
 * Deep-copies plain data.
 * @param copies maps objects to their replacements. Each copy is added, which preserves shared references.
 * @throws TypeError for a value that would not survive serialization
 */
function copyOf(value: unknown, copies: Map<unknown, unknown>): unknown {
  if (copies.has(value)) return copies.get(value);
  if (typeof value === "function" || typeof value === "symbol") throw new TypeError("it is no data");
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
  const kind: unknown = Object.getPrototypeOf(value);
  const copy = (inner: unknown): unknown => copyOf(inner, copies);
  function begin<Empty>(empty: Empty): Empty {
    copies.set(value, empty);
    return empty;
  }
  if (kind === Map.prototype) {
    const map = begin(new Map());
    for (const [name, inner] of value as Map<unknown, unknown>) map.set(copy(name), copy(inner));
    return map;
  }
  if (kind === Set.prototype) {
    const set = begin(new Set());
    for (const inner of value as Set<unknown>) set.add(copy(inner));
    return set;
  }
  if (kind !== Array.prototype && kind !== Object.prototype) throw new TypeError("it is no plain data");
  const fields = begin(kind === Array.prototype ? [] : {});
  // A plain assignment would lose a field named `__proto__`.
  for (const [name, inner] of Object.entries(value))
    Object.defineProperty(fields, name, {
      value: copy(inner),
      writable: true,
      enumerable: true,
      configurable: true,
    });
  return fields;
}

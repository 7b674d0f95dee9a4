/**
 * V8's code cache for program modules. It is saved after a run, so that it includes the functions that the
 * run compiled lazily.
 */
import { cachedDataVersionTag } from "node:v8";
import { compileFunction, Script } from "node:vm";
import {
  cacheFolder,
  type EntryKey,
  hashOf,
  readEntry,
  writeEntry,
} from "../../../engine/files/disk-cache.ts";

/** Source code shorter than this compiles faster than its stored bytecode can be read from disk. */
const LENGTH_MIN = 6000;
/** Limits the scripts that a thread keeps in memory if `saveCode` is never called. */
const UNSAVED_MAX = 20_000;

const unsaved: [EntryKey, Script][] = [];

/**
 * Like `vm.compileFunction`, but reuses V8's saved bytecode. Stack traces report the body's second line as
 * line 1.
 */
export function compileCached(body: string, parameters: string[], filename: string): unknown {
  const options = { filename, lineOffset: -1 };
  if (body.length < LENGTH_MIN || filename === "") return compileFunction(body, parameters, options);
  const text = `(function (${parameters.join()}) { ${body}\n})`;
  // The key includes a hash of the source, because V8 itself checks only its length.
  const key = ["code", cachedDataVersionTag(), filename, hashOf(text)];
  const cachedData = readEntry(key) as Buffer | undefined;
  const script = new Script(text, { ...options, ...(cachedData && { cachedData }) });
  if (script.cachedDataRejected !== false && unsaved.length < UNSAVED_MAX) unsaved.push([key, script]);
  return script.runInThisContext();
}

/** Writes the bytecode of newly compiled scripts to disk. Call it between runs. */
export function saveCode(): void {
  const scripts = unsaved.splice(0);
  if (scripts.length === 0 || cacheFolder() === null) return;
  for (const [key, script] of scripts) writeEntry(key, script.createCachedData());
}

/** V8's code cache for the modules of programs. It is made after a run, and so has the functions that the run has called. */
import { cachedDataVersionTag } from "node:v8";
import { compileFunction, Script } from "node:vm";
import {
  cacheFolder,
  type EntryKey,
  hashOf,
  readEntry,
  writeEntry,
} from "../../../engine/files/disk-cache.ts";

/** A shorter text is compiled faster than a file is read. */
const LENGTH_MIN = 6000;
/** Bounds what a thread keeps alive if nothing is ever saved. */
const UNSAVED_MAX = 20_000;

const unsaved: [EntryKey, Script][] = [];

/** As `compileFunction`, for a body whose first line is above the first of its file. */
export function compileCached(body: string, parameters: string[], filename: string): unknown {
  const options = { filename, lineOffset: -1 };
  if (body.length < LENGTH_MIN || filename === "") return compileFunction(body, parameters, options);
  const text = `(function (${parameters.join()}) { ${body}\n})`;
  // V8 itself compares only the length of the text.
  const key = ["code", cachedDataVersionTag(), filename, hashOf(text)];
  const cachedData = readEntry(key) as Buffer | undefined;
  const script = new Script(text, { ...options, ...(cachedData && { cachedData }) });
  if (script.cachedDataRejected !== false && unsaved.length < UNSAVED_MAX) unsaved.push([key, script]);
  return script.runInThisContext();
}

/** Call it between runs. */
export function saveCode(): void {
  const scripts = unsaved.splice(0);
  if (scripts.length === 0 || cacheFolder() === null) return;
  for (const [key, script] of scripts) writeEntry(key, script.createCachedData());
}

import { closeSync, fstatSync, openSync, readdirSync, readSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { decodeText, TextError } from "@phyxius/text";
import type { KnownNames } from "./load-names.ts";
import { loadPlan, planFile } from "./load-plan.ts";
import { failed, type Loaded } from "./load-problem.ts";
import { loadScenario, scenarioFile } from "./load-scenario.ts";
import { type FileKind, fileProblem, tooLarge } from "./load-text.ts";
import type { Plan } from "../../contract/plan.ts";
import type { Scenario } from "../scenario/scenario.ts";
import { didYouMean } from "../../text/suggest.ts";

/**
 * Reads and loads a scenario file. Only this module reads files: the rest of loading consists of pure
 * functions of the text.
 */

export function readScenario(file: string, known: Omit<KnownNames, "systems">): Loaded<Scenario> {
  const text = readTextFile(file, scenarioFile);
  return text.ok ? loadScenario(text.value, file, known) : text;
}

export function readPlan(file: string, known: KnownNames): Loaded<Plan> {
  const text = readTextFile(file, planFile);
  return text.ok ? loadPlan(text.value, file, known) : text;
}

export function readBytes(file: string, kind: FileKind): Loaded<Uint8Array> {
  let bytes: Uint8Array | null;
  try {
    bytes = readAtMost(file, kind.bytesMax);
  } catch (error) {
    return failed(fileProblem(file, whyUnreadable(file, error as NodeJS.ErrnoException, kind.what)).problems);
  }
  if (bytes === null) return failed(fileProblem(file, tooLarge(kind)).problems);
  return { ok: true, value: bytes };
}

export function readTextFile(file: string, kind: FileKind): Loaded<string> {
  const bytes = readBytes(file, kind);
  if (!bytes.ok) return bytes;
  try {
    return { ok: true, value: decodeText(bytes.value) };
  } catch (error) {
    if (!(error instanceof TextError)) throw error;
    return failed([{ file, position: error.position, path: "", message: error.message }]);
  }
}

const CHUNK_BYTES = 65_536;

/**
 * Reads a file in chunks, since the size of a pipe or device is unknown in advance. Returns null if it
 * exceeds `bytesMax`.
 */
function readAtMost(file: string, bytesMax: number): Uint8Array | null {
  const descriptor = openSync(file, "r");
  try {
    if (fstatSync(descriptor).size > bytesMax) return null;
    const chunks: Uint8Array[] = [];
    let total = 0;
    for (;;) {
      const chunk = new Uint8Array(CHUNK_BYTES);
      const count = readSync(descriptor, chunk);
      if (count === 0) return Buffer.concat(chunks);
      total += count;
      if (total > bytesMax) return null;
      chunks.push(chunk.subarray(0, count));
    }
  } finally {
    closeSync(descriptor);
  }
}

/**
 * Explains why a file could not be read. `what` is the kind of file that was expected, such as "a scenario".
 */
export function whyUnreadable(
  file: string,
  error: { readonly code?: string | undefined; readonly message: string },
  what: string,
): string {
  const { code, message } = error;
  if (code === "ENOENT" || code === "ENOTDIR") return `no such file: expected ${what}${nearestFile(file)}`;
  if (code === "EISDIR") return `a directory: expected the file of ${what}`;
  if (code === "EACCES" || code === "EPERM") return "cannot be read: permission denied";
  return `cannot be read: ${message}`;
}

function nearestFile(file: string): string {
  const folder = dirname(file);
  try {
    const near = didYouMean(basename(file), readdirSync(folder));
    return near.replace(/"(.+)"/, (_, name: string) => `"${join(folder, name)}"`);
  } catch {
    return "";
  }
}

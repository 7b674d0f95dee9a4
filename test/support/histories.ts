/**
 * Exposes the two ways in which `checkRecording` reads a history, so that a test can call either one
 * directly.
 */
import type { Bytes } from "@phyxius/text";
import type { Loaded } from "../../sim/engine/plan/load/load-problem.ts";
import type { CheckBytesOptions, CheckedHistory } from "../../sim/engine/check/check-bytes.ts";
import type { Spill } from "../../sim/engine/check/deal-out.ts";
import { toProblems } from "../../sim/engine/check/formats/history-problem.ts";
import {
  openHistory,
  type ReadHistory,
  type ReadHistoryOptions,
  readOpened,
} from "../../sim/engine/check/formats/read-history.ts";
import { textChunks } from "../../sim/engine/check/formats/text-chunks.ts";
import { checkLargeOpened } from "../../sim/engine/check/large-history.ts";

/**
 * Checks a history that is too large for memory. Linearizability is local (Herlihy and Wing 1990), so one
 * pass splits the operations by key, and each part is checked separately.
 *
 * The operations of each process must be in call order, and the operations of any one key must fit in memory.
 *
 * @param file the file's name, for error messages
 */
export async function checkLarge(
  bytes: AsyncIterable<Uint8Array>,
  file: string,
  options: CheckBytesOptions,
  spill: Spill,
): Promise<Loaded<CheckedHistory>> {
  try {
    const chunks = textChunks(bytes, Number.POSITIVE_INFINITY);
    return await checkLargeOpened(await openHistory(chunks, options.format), file, options, spill);
  } catch (error) {
    return toProblems(file, error);
  }
}

/**
 * Reads a history chunk by chunk, and keeps only its operations in memory.
 *
 * @param file the file's name, for error messages
 */
export async function readHistory(
  bytes: Bytes,
  file: string,
  options: ReadHistoryOptions = {},
): Promise<Loaded<ReadHistory>> {
  try {
    return await readOpened(await openHistory(textChunks(bytes), options.format), file, options);
  } catch (error) {
    return toProblems(file, error);
  }
}

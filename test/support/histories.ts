/** The two ways in which `checkRecording` reads a history, for tests of one of them. */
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
 * Checks a history that is too large to be held, with the same verdict. Linearizability is local (Herlihy and Wing
 * 1990), so the operations are dealt out by their keys in one pass, and each part is checked by itself.
 *
 * The operations of each process must come in the order of their calls, and those of one key must fit.
 *
 * @param file its name, for the problems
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
 * Reads a history piece by piece; what is kept is its operations.
 *
 * @param file its name, for the problems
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

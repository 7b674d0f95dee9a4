import { type Bytes, decodeStream, TextError } from "@phyxius/text";
import { HistoryProblem } from "./history-problem.ts";

/**
 * All operations of a history are held at once, in about seven times the bytes of its text; so many fit a heap of two
 * gigabytes. A larger file is checked part by part: see `checkLarge`.
 */
export const HISTORY_BYTES_MAX = 268_435_456;

const TOO_LARGE =
  `larger than ${HISTORY_BYTES_MAX / 1_048_576} MiB, the most that can be checked from a stream: write it to a file ` +
  "(unpacked), which is checked part by part";

/**
 * The text of a history, piece by piece. Refuses what is too large to be held.
 *
 * @param lengthMax how much can be held
 */
export async function* textChunks(bytes: Bytes, lengthMax = HISTORY_BYTES_MAX): AsyncGenerator<string> {
  let length = 0;
  try {
    for await (const text of decodeStream(bytes)) {
      length += text.length;
      if (length > lengthMax) throw new HistoryProblem(1, TOO_LARGE);
      yield text;
    }
  } catch (error) {
    if (!(error instanceof TextError)) throw error;
    throw new HistoryProblem(error.position?.line ?? 1, error.message, error.position?.column);
  }
}

import { type Bytes, decodeStream, TextError } from "@phyxius/text";
import { HistoryProblem } from "./history-problem.ts";

/**
 * The largest history that is checked in memory. Parsed operations take about seven times the size of their
 * text, so this fits a 2 GB heap. A larger file is checked in parts: see large-history.ts.
 */
export const HISTORY_BYTES_MAX = 268_435_456;

const TOO_LARGE =
  `larger than ${HISTORY_BYTES_MAX / 1_048_576} MiB, the most that can be checked from a stream: write it to a file ` +
  "(unpacked), which is checked part by part";

/**
 * Decodes a history to chunks of text.
 *
 * @param lengthMax the number of characters above which the history is rejected as too large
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

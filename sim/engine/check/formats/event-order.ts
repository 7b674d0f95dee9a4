import type { HistoryEvent } from "./history-event.ts";
import { HistoryProblem } from "./history-problem.ts";
import type { Remarks } from "./remarks.ts";

/**
 * Looks whether events come in the order of their times; without times, in that of their indices. Old versions of Jepsen
 * write some lines a little late, so that times which go back are only remarked. Indices never go back in one history.
 */
export function createOrderCheck(remarks: Remarks): (event: HistoryEvent, line: number) => void {
  let latestUs = Number.NEGATIVE_INFINITY;
  let latestIndex = Number.NEGATIVE_INFINITY;
  let latestLine = 0;
  return ({ timeUs, index }, line) => {
    if (timeUs !== undefined) {
      if (timeUs >= latestUs) {
        latestUs = timeUs;
        latestLine = line;
        return;
      }
      const { count, ...first } = remarks.disorder ?? { count: 0, line, laterLine: latestLine };
      remarks.disorder = { ...first, count: count + 1 };
    } else if (index !== undefined) {
      if (index < latestIndex) {
        throw new HistoryProblem(
          line,
          `its index is ${index}, but that of line ${latestLine} is ${latestIndex}: these are several histories, or ` +
            "the lines are not in order; --order lines takes them as they are",
        );
      }
      latestIndex = index;
      latestLine = line;
    }
  };
}

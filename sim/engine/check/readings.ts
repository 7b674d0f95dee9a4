import type { HistoryReport, HistoryVerdict } from "./check-history.ts";
import { attempt, HistoryProblem } from "./formats/history-problem.ts";
import type { Disorder, Order } from "./formats/remarks.ts";
import type { Model } from "./models/model.ts";

/** How a history was interpreted. */
export interface Reading {
  /** The number of processes that made a call. */
  readonly clientCount: number;
  /** Where the keys are: in their own fields, in [key, value] pairs, or nowhere. */
  readonly keys: "fields" | "pairs" | "none";
  /** Whether operations were ordered by line or by timestamp. */
  readonly order: Order;
  /** The initial state, as the model describes it. */
  readonly initial: string;
  /** The number of nemesis events, which were ignored. */
  readonly nemesisEventCount: number;
}

export interface Judged {
  readonly model: Model;
  readonly report: HistoryReport;
}

interface WithVerdict {
  readonly report: { readonly verdict: HistoryVerdict | "valid" };
}

/** An alternative interpretation of an ambiguous history. */
export interface Alternative<T = Judged> {
  /** The settings in which this interpretation differs from the default. */
  readonly reading: Partial<Pick<Reading, "keys" | "order">>;
  readonly line: number;
  /** Why the history is ambiguous, for messages. */
  readonly because: string;
  /** The name and command-line flag of the default interpretation, then those of the alternative. */
  readonly ways: readonly [Way, Way];
  /**
   * If true, this interpretation never affects the verdict. It is only mentioned in a note when the default
   * interpretation finds a violation.
   */
  readonly isUnlikely?: boolean;
  /** @throws HistoryProblem if the history is invalid under this interpretation */
  judge(): T;
}

interface Way {
  readonly name: string;
  readonly flag: string;
}

export type Settled<T = Judged> = T & {
  /** The alternative settings that were used, if the history was invalid under the default ones. */
  readonly reading: Alternative["reading"];
  readonly notes: readonly string[];
};

/**
 * Checks a history under the default interpretation and each alternative, and returns the result if their
 * verdicts agree.
 *
 * @throws HistoryProblem if they disagree, naming the flags that choose between them
 */
export function settle<T extends WithVerdict>(
  judge: () => T,
  alternatives: readonly Alternative<T>[],
): Settled<T> {
  const usual = attempt(judge);
  const notes: string[] = [];
  for (const alternative of alternatives) {
    const { because, line, reading, ways, isUnlikely = false } = alternative;
    if (isUnlikely && (usual instanceof HistoryProblem || usual.report.verdict !== "violation")) continue;
    const other = attempt(() => alternative.judge());
    if (other instanceof HistoryProblem) continue;
    const [first, second] = ways;
    if (isUnlikely) {
      if (other.report.verdict === "linearizable")
        notes.push(`${because}: ${second.name} the history is linearizable (${second.flag}).`);
      continue;
    }
    if (usual instanceof HistoryProblem) {
      return { ...other, reading, notes: [`${because}: the history is invalid when read ${first.name}.`] };
    }
    if (usual.report.verdict === other.report.verdict) {
      notes.push(`${because}: the verdict is the same ${first.name} and ${second.name}.`);
      continue;
    }
    throw new HistoryProblem(
      line,
      `${because}: ${first.name} the history is ${VERDICTS[usual.report.verdict]}, ${second.name} ` +
        `${VERDICTS[other.report.verdict]}; say ${first.flag} or ${second.flag}`,
    );
  }
  if (usual instanceof HistoryProblem) throw usual;
  return { ...usual, reading: {}, notes };
}

const VERDICTS: Readonly<Record<WithVerdict["report"]["verdict"], string>> = {
  valid: "valid",
  linearizable: "linearizable",
  violation: "a violation",
  unknown: "not decided",
};

/**
 * The alternative of ordering events by timestamp instead of by line.
 *
 * @param hasTimes whether all operations have timestamps
 * @throws HistoryProblem if they do not, since the two orders cannot be compared then
 */
export function inOrderOfTimes<T>(
  { count, line, laterLine }: Disorder,
  hasTimes: boolean,
  judge: () => T,
): Alternative<T> {
  const others = count === 1 ? "" : ` (and ${count - 1} more like it)`;
  const because = `line ${line} has an earlier timestamp than line ${laterLine}${others}`;
  if (!hasTimes) {
    throw new HistoryProblem(
      line,
      `${because}, and some lines have no time; --order lines ignores timestamps`,
    );
  }
  return {
    reading: { order: "times" },
    line,
    because,
    ways: [
      { name: "in line order", flag: "--order lines" },
      { name: "in timestamp order", flag: "--order times" },
    ],
    judge,
  };
}

/**
 * The alternative of reading each value as a [key, value] pair, when only the shape of the values suggests
 * it.
 */
export function withKeysInPairs(line: number, judge: Alternative["judge"]): Alternative {
  return {
    reading: { keys: "pairs" },
    line,
    because: "each value is a pair, perhaps of a key and a value",
    ways: [
      { name: "without keys", flag: "--keys none" },
      { name: "with keys", flag: "--keys pairs" },
    ],
    judge,
  };
}

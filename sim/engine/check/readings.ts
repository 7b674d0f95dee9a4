import type { HistoryReport, HistoryVerdict } from "./check-history.ts";
import { HistoryProblem } from "./formats/history-problem.ts";
import type { Disorder, Order } from "./formats/remarks.ts";
import type { Model } from "./models/model.ts";

/** What a history was taken for. */
export interface Reading {
  /** How many processes called something. */
  readonly clientCount: number;
  /** Where the keys are: in fields of their own, in pairs with the values, or nowhere. */
  readonly keys: "fields" | "pairs" | "none";
  /** What says which operation came first. */
  readonly order: Order;
  /** The initial state, as the model describes it. */
  readonly initial: string;
  /** Events that were left out since no client did anything: those of the nemesis. */
  readonly nemesisEventCount: number;
}

/** A history as one way to read it has it. */
export interface Judged {
  readonly model: Model;
  readonly report: HistoryReport;
}

interface WithVerdict {
  readonly report: { readonly verdict: HistoryVerdict | "valid" };
}

/** Another way to read the same history. */
export interface Alternative<T = Judged> {
  /** What is read in another way. */
  readonly reading: Partial<Pick<Reading, "keys" | "order">>;
  readonly line: number;
  /** Why there are two ways. */
  readonly because: string;
  /** How each is named, and the flag that asks for it: first the usual way, then the other one. */
  readonly ways: readonly [Way, Way];
  /** Whether it is only worth a word where the usual way finds a violation. */
  readonly isUnlikely?: boolean;
  /** @throws HistoryProblem when the history makes no sense in this way */
  judge(): T;
}

interface Way {
  readonly name: string;
  readonly flag: string;
}

export type Settled<T = Judged> = T & {
  /** What was read in another way than usual, since that made no sense. */
  readonly reading: Alternative["reading"];
  readonly notes: readonly string[];
};

/**
 * The verdict on a history, if all ways to read it agree.
 *
 * @throws HistoryProblem when they do not, with the flags that decide it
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

function attempt<T>(judge: () => T): T | HistoryProblem {
  try {
    return judge();
  } catch (error) {
    if (error instanceof HistoryProblem) return error;
    throw error;
  }
}

/**
 * The order of the times instead of that of the lines.
 *
 * @param hasTimes whether all operations have them
 * @throws HistoryProblem when they do not: then nothing can show whether it matters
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

/** Keys that are part of the values, where nothing but their form speaks for it. */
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

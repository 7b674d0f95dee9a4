import { failed, type Loaded } from "../../plan/load/load-problem.ts";

/**
 * An error at a line of a history. Parsers throw it, and `toProblems` converts it to a {@link Problem} with
 * the file name.
 */
export class HistoryProblem extends Error {
  override readonly name = "HistoryProblem";
  readonly line: number;
  readonly column: number;

  constructor(line: number, message: string, column = 1) {
    super(message);
    this.line = line;
    this.column = column;
  }
}

const SHOWN_LENGTH_MAX = 60;

export function excerpt(text: string): string {
  return JSON.stringify(text.length > SHOWN_LENGTH_MAX ? `${text.slice(0, SHOWN_LENGTH_MAX - 3)}...` : text);
}

/** Converts a {@link HistoryProblem} to a failed result for the file, and rethrows any other error. */
export function toProblems(file: string, error: unknown): Loaded<never> {
  if (!(error instanceof HistoryProblem)) throw error;
  const { line, column, message } = error;
  return failed([{ file, position: line === 0 ? null : { line, column }, path: "", message }]);
}

/** Returns a {@link HistoryProblem} instead of throwing it. */
export function attempt<T>(work: () => T): T | HistoryProblem {
  try {
    return work();
  } catch (error) {
    if (error instanceof HistoryProblem) return error;
    throw error;
  }
}

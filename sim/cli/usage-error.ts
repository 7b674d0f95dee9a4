import { type Loaded, renderProblem } from "../engine/plan/load/load-problem.ts";
import { visible } from "../campaign/report/text/visible.ts";
import { unknownName as unknownNameText } from "../engine/text/suggest.ts";

/** The kinds of file that a user may give to a command. A `module` is source code of an unknown kind. */
export type InputKind =
  | "scenario"
  | "study"
  | "plan"
  | "trace"
  | "history"
  | "report"
  | "policy"
  | "system"
  | "invariant"
  | "module"
  | "calibration"
  | "page"
  | "result";

/** The kinds of file that an argument may name. Errors mention the first. */
export type InputKinds = readonly [InputKind, ...InputKind[]];

/**
 * An error in the user's input. Its lines are printed without a stack trace, because it is not a bug in the
 * tool.
 */
export class UsageError extends Error {
  override readonly name = "UsageError";
  readonly lines: readonly string[];

  /**
   * @param problem a single line, whose control characters are escaped here, or a list of lines that are
   * already safe to print
   */
  constructor(problem: string | readonly string[]) {
    const lines = typeof problem === "string" ? [visible(problem)] : problem;
    super(lines.join("\n"));
    this.lines = lines;
  }
}

/** The error for an unknown name, with a suggestion. @param place the flag or field that gave the name */
export function unknownName(place: string, what: string, name: string, known: readonly string[]): UsageError {
  return new UsageError(`${place}: ${unknownNameText(what, name, known)}`);
}

/**
 * Runs synchronous or asynchronous work, and converts errors of the given class to UsageErrors, prefixed with
 * `before`.
 */
export function asUsageError<T>(kind: new (...args: never[]) => Error, work: () => T, before = ""): T {
  const rethrow = (error: unknown): never => {
    throw error instanceof kind ? new UsageError(before + error.message) : error;
  };
  try {
    const result = work();
    return result instanceof Promise ? (result.catch(rethrow) as T) : result;
  } catch (error) {
    return rethrow(error);
  }
}

/** Returns the loaded value, or throws a UsageError that lists all the problems in its file. */
export function loadedOrThrow<T>(loaded: Loaded<T>): T {
  if (loaded.ok) return loaded.value;
  throw new UsageError(problemLines(loaded));
}

export function problemLines(loaded: Loaded<unknown>): string[] {
  return loaded.ok ? [] : loaded.problems.map((problem) => visible(renderProblem(problem)));
}

import { type Loaded, renderProblem } from "../engine/plan/load/load-problem.ts";
import { visible } from "../campaign/report/text/visible.ts";
import { didYouMean, oneOf } from "../engine/text/suggest.ts";

/** A mistake of the user, as lines to print. No stack trace: there is nothing wrong with the tool. */
export class UsageError extends Error {
  override readonly name = "UsageError";
  readonly lines: readonly string[];

  /** @param problem one line, whose control characters are escaped here; or lines that are ready to print */
  constructor(problem: string | readonly string[]) {
    const lines = typeof problem === "string" ? [visible(problem)] : problem;
    super(lines.join("\n"));
    this.lines = lines;
  }
}

/** The mistake of a name that is none of the known ones. @param place where it was given */
export function unknownName(place: string, what: string, name: string, known: readonly string[]): UsageError {
  return new UsageError(`${place}: expected ${oneOf(what, known)}, got "${name}"${didYouMean(name, known)}`);
}

/** Does the work, now or as a promise. Its errors of that class become a UsageError, with `before` in front. */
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

/** The value that was loaded, or a UsageError with everything that is wrong with its file. */
export function loadedOrThrow<T>(loaded: Loaded<T>): T {
  if (loaded.ok) return loaded.value;
  throw new UsageError(problemLines(loaded));
}

export function problemLines(loaded: Loaded<unknown>): string[] {
  return loaded.ok ? [] : loaded.problems.map((problem) => visible(renderProblem(problem)));
}

/** Helpers for work that may fail for a reason that does not matter to the caller. */

/** Returns the result of `work`, or `fallback` if it throws. A rejected promise is not caught. */
export function tryOr<Result, Fallback = Result>(work: () => Result, fallback: Fallback): Result | Fallback {
  try {
    return work();
  } catch {
    return fallback;
  }
}

/** Runs `work`, and ignores any error that it throws. A rejected promise is not caught. */
export function ignoringErrors(work: () => void): void {
  tryOr(work, undefined);
}

/** Runs `work`, and returns whether it finished without throwing. */
export function succeeds(work: () => unknown): boolean {
  try {
    work();
    return true;
  } catch {
    return false;
  }
}

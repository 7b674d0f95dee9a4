/**
 * Memoizes views of a history, such as its grouping by key, which many invariants compute. They are kept only
 * while one run is checked, because a history may change between two checks.
 */
import type { History } from "./history.ts";
import { memoized } from "../kernel/collections.ts";

const viewsOf = new WeakMap<History, Map<unknown, unknown>>();

/** Runs `check` with the memoization of `sharedView` enabled. The history must not change meanwhile. */
export function withSharedViews<Result>(history: History, check: () => Result): Result {
  if (viewsOf.has(history)) return check();
  viewsOf.set(history, new Map());
  try {
    return check();
  } finally {
    viewsOf.delete(history);
  }
}

/** Returns `derive(history)`. Inside `withSharedViews`, the result is memoized for each `derive` function. */
export function sharedView<View>(history: History, derive: (history: History) => View): View {
  const views = viewsOf.get(history);
  return views === undefined ? derive(history) : (memoized(views, derive, () => derive(history)) as View);
}

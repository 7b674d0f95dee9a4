/**
 * Removes items from a list while the rest passes `test`, until no single item can be removed: Zeller and
 * Hildebrandt, "Simplifying and Isolating Failure-Inducing Input" (2002). It tries large pieces first, from
 * the end of the list, because late events seldom cause early ones. It needs at most about n² tests, and
 * usually n log n or fewer.
 *
 * @param items a list that passes
 * @param test returns whether a part of the list, in the same order, passes too
 */
export async function minimize<T>(
  items: readonly T[],
  test: (kept: readonly T[]) => Promise<boolean>,
): Promise<readonly T[]> {
  if (items.length === 0 || (await test([]))) return [];
  let kept = items;
  let size = Math.ceil(kept.length / 2);
  while (kept.length > 1) {
    const before = kept.length;
    for (let end = kept.length; end > 0; end -= size) {
      const without = [...kept.slice(0, Math.max(0, end - size)), ...kept.slice(end)];
      if (without.length > 0 && (await test(without))) kept = without;
    }
    if (kept.length < before) size = Math.min(size, Math.ceil(kept.length / 2));
    else if (size === 1) break;
    else size = Math.ceil(size / 2);
  }
  return kept;
}

/**
 * Removes items in a single pass, which needs few tests if the needed items come first. It doubles the length
 * of a prefix until that prefix passes, and then tries to remove ever smaller parts from its end. The result
 * may not be minimal, because an item that was needed when it was tried may no longer be.
 *
 * @param ranked a list that passes, with the items most likely to be needed first
 */
export async function keepLikely<T>(
  ranked: readonly T[],
  test: (kept: ReadonlySet<T>) => Promise<boolean>,
): Promise<void> {
  let [tooFew, enough] = [0, 0];
  while (enough < ranked.length && !(await test(new Set(ranked.slice(0, enough))))) {
    [tooFew, enough] = [enough, Math.max(1, enough * 2)];
  }
  let kept = ranked.slice(0, enough);

  /** Removes as many items of a range as possible. @returns whether the whole range was removed */
  async function remove(from: number, to: number, isNeeded: boolean): Promise<boolean> {
    const without = kept.toSpliced(from, to - from);
    if (from === to || (!isNeeded && (await test(new Set(without))))) {
      kept = without;
      return true;
    }
    const middle = (from + to) >> 1;
    // Try the upper half first. If it can be removed, the lower half must contain a needed item.
    if (middle > from) await remove(from, middle, await remove(middle, to, false));
    return false;
  }
  await remove(tooFew, kept.length, true);
  await remove(0, tooFew, false);
}

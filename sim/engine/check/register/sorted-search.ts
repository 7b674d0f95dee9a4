/** The number of elements that are below `limit`. */
export function countBelow<T extends number | string>(ascending: readonly T[], limit: T): number {
  let low = 0;
  let high = ascending.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((ascending[middle] as T) < limit) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The number of elements that are at most `limit`. */
export function countUpTo(ascending: readonly number[], limit: number): number {
  let low = 0;
  let high = ascending.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((ascending[middle] as number) <= limit) low = middle + 1;
    else high = middle;
  }
  return low;
}

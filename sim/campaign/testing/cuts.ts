/** A part of a list: `size` items that end before index `end`. */
export interface Cut {
  readonly size: number;
  readonly end: number;
}

/**
 * Generates the slices to remove from a list: large ones first, and for each size from the end of the list.
 * This is delta debugging like `minimize`, except that the caller chooses where to resume.
 *
 * @param from the slice whose removal last succeeded, after which the search resumes
 */
export function* cuts(count: number, from: Cut | null): Iterable<Cut> {
  let size = Math.min(from?.size ?? count, count);
  let end = Math.min(from === null ? count : from.end - from.size, count);
  while (size > 0) {
    for (; end > 0; end -= size) yield { size: Math.min(size, end), end };
    if (size === 1) return;
    size = Math.ceil(size / 2);
    end = count;
  }
}

export function without<T>(items: readonly T[], { size, end }: Cut): T[] {
  return [...items.slice(0, end - size), ...items.slice(end)];
}

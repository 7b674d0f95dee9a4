/**
 * The start times of unfinished work. It stores only numbers, because a `Set` of objects with many deletions
 * leaves old hash tables behind, which keep the objects alive for seconds.
 */
export class StartTimes {
  /** The start time in each slot, or Infinity if the slot is free. */
  private readonly sinceMs: number[] = [];
  private readonly freePlaces: number[] = [];

  /** Returns the slot to pass to `remove` when the work ends. */
  add(sinceMs: number): number {
    const place = this.freePlaces.pop() ?? this.sinceMs.length;
    this.sinceMs[place] = sinceMs;
    return place;
  }

  remove(place: number): void {
    this.sinceMs[place] = Number.POSITIVE_INFINITY;
    this.freePlaces.push(place);
  }

  countBefore(beforeMs: number): number {
    return this.sinceMs.filter((sinceMs) => sinceMs < beforeMs).length;
  }

  /** Returns the earliest start time, or Infinity if nothing is unfinished. */
  oldestMs(): number {
    let oldestMs = Number.POSITIVE_INFINITY;
    for (const sinceMs of this.sinceMs) oldestMs = Math.min(oldestMs, sinceMs);
    return oldestMs;
  }
}

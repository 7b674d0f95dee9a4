interface SeedProgress {
  readonly seedsDone: number;
  readonly seedsPartlyDone: number;
}

/**
 * Returns a filter that keeps progress from going backwards. A worker clears its counters before its result
 * reaches the main thread, so a poll in between misses a whole batch.
 */
export function monotonicProgress(): (polled: SeedProgress) => SeedProgress {
  let seedsDone = 0;
  let total = 0;
  return (polled) => {
    seedsDone = Math.max(seedsDone, polled.seedsDone);
    total = Math.max(total, polled.seedsDone + polled.seedsPartlyDone);
    return { seedsDone, seedsPartlyDone: total - seedsDone };
  };
}

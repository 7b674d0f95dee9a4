import type { SeedRange, Shard } from "../../../engine/registry/job.ts";

/**
 * The seeds of a hunt, which has no last one. Each run takes the next seeds, whatever its job is, so a larger seed ran
 * later. Several machines take turns in blocks, so their seeds are never the same, and are in the order of time too.
 */
export interface HuntSeeds {
  /** @param count how many at most */
  take(count: number): SeedRange;
  /** The last seed that was taken. */
  readonly last: number;
}

const BLOCK = 100;

/**
 * @param last the last seed that an earlier part of the hunt has run; `firstSeed - 1` if there was none
 * @param firstSeed the first seed of the first machine
 */
export function createHuntSeeds({ index, count }: Shard, last: number, firstSeed = 1): HuntSeeds {
  const round = BLOCK * count;
  const endOf = (turn: number): number => firstSeed - 1 + turn * round + index * BLOCK;
  let turn = last < firstSeed ? -1 : Math.floor((last - firstSeed) / round);
  let next = last + 1;
  return {
    take(wanted) {
      if (turn < 0 || next > endOf(turn)) next = endOf(++turn) - BLOCK + 1;
      const first = next;
      next = Math.min(endOf(turn) + 1, first + wanted);
      return { first, last: next - 1 };
    },
    get last() {
      return next - 1;
    },
  };
}

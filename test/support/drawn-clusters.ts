import { createControlledClock } from "@phyxius/clock";
import { endOf } from "../../sim/cache/errands/errand.ts";
import { compareWithModel } from "../../sim/cache/errands/model/compare.ts";
import { type Cache, type CacheSetup, openCache } from "../../src/index.ts";

/** What is wrong in the first of so many drawn clusters in which anything is. Null if nothing is. */
export async function firstProblem(
  policy: string,
  clusters: number,
  open: (setup: CacheSetup) => Promise<Cache> = openCache,
): Promise<string | null> {
  for (let number = 1; number <= clusters; number++) {
    const clock = createControlledClock({ initialTime: 1_700_000_000_000 });
    const state = { isOver: false };
    const ending = endOf(compareWithModel({ policy, clock, id: `c1:${number}`, open }));
    void ending.then(() => (state.isOver = true));
    for (;;) {
      await new Promise((resolve) => setImmediate(resolve));
      if (state.isOver) break;
      clock.advanceBy(1);
    }
    const { error } = await ending;
    if (error instanceof Error) return error.message;
  }
  return null;
}

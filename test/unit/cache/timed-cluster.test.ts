import { afterEach, expect, test, vi } from "vitest";
import type { Pick } from "../../../sim/cache/errands/drawn-messages.ts";
import {
  checkHalfClearing,
  checkListedTags,
  checkTagAfterRead,
} from "../../../sim/cache/errands/edges/ended-generations.ts";
import { createPick } from "../../../sim/cache/errands/errand.ts";
import {
  checkLongLoads,
  checkPauses,
  checkWaitingWrites,
} from "../../../sim/cache/errands/edges/exact-times.ts";
import { checkLateAnswers, checkSlowExport } from "../../../sim/cache/errands/edges/late-generations.ts";
import { checkFollowedRestart } from "../../../sim/cache/errands/edges/followed-restarts.ts";
import type { Cache } from "../../../src/index.ts";
import * as product from "../../../src/index.ts";

type Check = (pick: Pick) => Promise<string | null>;
/** What a cache has in the place of its own methods. */
type Lie = (cache: Cache) => Partial<Cache>;

const RUNS = Array.from({ length: 12 }, (_, run) => `c${run % 7}#${run}`);
const { openCache } = product;

function lieWith(lie: Lie): void {
  vi.spyOn(product, "openCache").mockImplementation(async (setup) => {
    const cache = await openCache(setup);
    return { ...cache, ...lie(cache) };
  });
}

afterEach(() => void vi.restoreAllMocks());

const LIES: readonly (readonly [check: Check, lie: Lie, problem: string])[] = [
  [checkFollowedRestart, () => ({ followChanges: async () => () => {} }), "a follower heard nothing"],
  [
    checkLateAnswers,
    (cache) => ({ namespace: (name) => ({ ...cache.namespace(name), get: async <T>() => "old" as T }) }),
    "later read old",
  ],
  [
    checkSlowExport,
    (cache) => ({ remainingMs: async (key) => ((await cache.remainingMs(key)) ?? 0) + 1 }),
    "after an export and an import",
  ],
  [
    checkWaitingWrites,
    (cache) => ({ set: (key, value, ttlMs = 0, options) => cache.set(key, value, 2 * ttlMs, options) }),
    "ms left",
  ],
  [
    checkLongLoads,
    (cache) => ({
      async getOrLoad(key, loader, options) {
        const value = await cache.getOrLoad(key, loader, options);
        await cache.set(key, value ?? null);
        return value;
      },
    }),
    "a loader gave",
  ],
  [
    checkPauses,
    (cache) => ({
      lookupOrLoad: (key, loader, options) => cache.lookupOrLoad(key, loader, { ...options, pauseMs: 0 }),
    }),
    "pause",
  ],
  [checkTagAfterRead, () => ({ deleteTag: async () => {} }), "the next load gave"],
  [
    checkHalfClearing,
    (cache) => ({ namespace: (name) => ({ ...cache.namespace(name), get: async <T>() => "old" as T }) }),
    "it read old",
  ],
  [checkListedTags, () => ({ listKeys: async () => ({ keys: [], next: null }) }), "listed or counted"],
];

for (const [check, lie, problem] of LIES) {
  test(`${check.name} finds nothing wrong`, async () => {
    const problems: (string | null)[] = [];
    for (const id of RUNS) problems.push(await check(createPick(id)));
    expect(problems.filter((found) => found !== null)).toEqual([]);
  });

  test(`${check.name} notices a cache that lies`, async () => {
    lieWith(lie);
    let found: string | null = null;
    for (const id of RUNS) found ??= await check(createPick(id));
    expect(found).toContain(problem);
  });
}

import { createControlledClock } from "@phyxius/clock";
import { expect, test } from "vitest";
import { compareWithModel } from "../../../sim/cache/errands/model/compare.ts";
import { createModel } from "../../../sim/cache/errands/model/model.ts";
import { endOf } from "../../../sim/cache/errands/errand.ts";
import { type Cache, createCache } from "../../../src/index.ts";

const span = (fromMs: number, untilMs: number) => ({ fromMs, untilMs });

test("a value is there until its earliest end, and gone from its latest", () => {
  const model = createModel(() => 5);
  model.write("k", "v", 100, span(10, 20));
  const presences = [span(20, 103), span(20, 104), span(120, 130), span(121, 130)];
  expect(presences.map((each) => model.presenceOf("k", each))).toEqual([
    "present",
    "either",
    "either",
    "absent",
  ]);
  expect(model.presenceOf("other", span(20, 21))).toBe("absent");
});

test("a touch never shortens a life, and a step back of the clocks delays only its latest end", () => {
  const model = createModel(() => 0);
  model.write("k", "v", 100, span(0, 0));
  model.extend("k", 10, span(5, 5));
  expect(model.entryOf("k")).toMatchObject({ sureUntilMs: 100, goneFromMs: 101 });
  model.extend("k", 200, span(5, 6));
  model.delay(50);
  expect(model.entryOf("k")).toMatchObject({ sureUntilMs: 205, goneFromMs: 257 });
});

/** What is wrong in the first cluster of a few in which anything is. Null if nothing is. */
async function problemOf(change: (cache: Cache) => Partial<Cache>, clusters: number): Promise<string | null> {
  for (let number = 1; number <= clusters; number++) {
    const clock = createControlledClock({ initialTime: 1_700_000_000_000 });
    const start: typeof createCache = (setup) => {
      const cache = createCache(setup);
      return { ...cache, ...change(cache) };
    };
    const state = { isOver: false };
    const ending = endOf(compareWithModel({ policy: "abd", clock, id: `c1:${number}`, start }));
    void ending.then(() => (state.isOver = true));
    while (!state.isOver) {
      await new Promise((resolve) => setImmediate(resolve));
      clock.advanceBy(1);
    }
    const { error } = await ending;
    if (error instanceof Error) return error.message;
  }
  return null;
}

test("the cache does what the model does", async () => {
  expect(await problemOf(() => ({}), 1)).toBeNull();
});

test.each<[string, (cache: Cache) => Partial<Cache>, RegExp]>([
  ["lists no keys", () => ({ listKeys: async () => ({ keys: [], next: null }) }), /was on no page/],
  [
    "tells followers nothing",
    () => ({ followChanges: async () => () => {} }),
    /a follower did not hear of it/,
  ],
  [
    "keeps values for ever",
    (cache) => ({
      setMany: (entries) => cache.setMany(entries, Infinity),
      namespace: () => ({
        ...cache.namespace("part"),
        setMany: (entries) => cache.namespace("part").setMany(entries, Infinity),
      }),
    }),
    /and not nothing|said Infinity ms|had no value|which has ended|was absent/,
  ],
])("a cache that %s is noticed, and the message says in which cluster", async (_, change, expected) => {
  const problem = await problemOf(change, 5);
  expect(problem).toMatch(expected);
  expect(problem).toMatch(/in a cluster of \d members? with \d cop(y|ies), .* after: /);
});

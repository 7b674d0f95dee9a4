import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import fc from "fast-check";
import { describe, expect, onTestFinished, test } from "vitest";
import { type CachingFailure, type CachingResources, checkCaching } from "../../../sim/cli/entries/index.ts";

const failureOf = (checking: Promise<void>) =>
  checking.then(
    () => expect.unreachable("the check passed"),
    (error: CachingFailure) => error,
  );
const summariesOf = ({ causes }: CachingFailure) => causes.map(({ summary }) => summary);

const createPrices = ({ cache, origin }: CachingResources) => ({
  get: (item: string) => cache.getOrLoad(item, () => origin.get<number>(item)),
  set: async (item: string, price: number) => {
    await origin.set(item, price);
    await cache.delete(item);
  },
});
type Prices = ReturnType<typeof createPrices>;

function prices(change: (resources: CachingResources, correct: Prices) => Partial<Prices> = () => ({})) {
  return {
    create: (resources: CachingResources): Prices => ({
      ...createPrices(resources),
      ...change(resources, createPrices(resources)),
    }),
    rows: { tea: 3, rye: 5 },
    reads: { get: [["tea"], ["rye"]] },
    writes: {
      set: [
        ["tea", 4],
        ["tea", 6],
      ],
    },
    report: false,
  } as const;
}

test("a correct module passes with arbitraries, and nothing is left unchecked", async () => {
  const item = fc.constantFrom("tea", "rye", "jam");
  const calls = { reads: { get: [[item]] }, writes: { set: [[item, fc.nat()]] } } as const;
  await checkCaching({ ...prices(), ...calls, onUnchecked: (what) => expect.fail(what) });
});

test("two writers that overwrite one row raise no alarm", () =>
  checkCaching(
    prices(({ origin }, { set }) => ({
      set: async (item, by) => set(item, (await origin.get<number>(item))! + by),
    })),
  ));

test("two writers that both move one row from the same list raise no alarm", () =>
  checkCaching({
    create: ({ cache, origin }) => ({
      count: (list: string) => cache.getOrLoad(list, async () => Number((await origin.get("item")) === list)),
      async move(list: string) {
        const old = await origin.get<string>("item");
        await origin.set("item", list);
        for (const key of [old!, list]) await cache.delete(key);
      },
    }),
    rows: { item: "a" },
    reads: { count: [["a"], ["b"], ["c"]] },
    writes: { move: [["b"], ["c"]] },
    // The retry of a move has really forgotten the old list.
    knownFailures: [{ error: "if move fails and is retried", calls: [] }],
  }));

test("a memo that a slow read sets back within staleMs has the race of cache-aside", async () => {
  const options = prices((_, { get }) => {
    const memo = new Map<string, { price: number | undefined; untilMs: number }>();
    return {
      async get(item) {
        const untilMs = Date.now() + 1000;
        if ((memo.get(item)?.untilMs ?? 0) <= Date.now()) memo.set(item, { price: await get(item), untilMs });
        return memo.get(item)?.price;
      },
    };
  });
  const error = await failureOf(checkCaching({ ...options, staleMs: 1000 }));
  expect(summariesOf(error)).toEqual(["cache-aside race in get."]);
  const { replay } = error.causes[0]!;
  await expect(checkCaching({ ...options, staleMs: 1000, replay })).rejects.toThrow("had already returned");
});

test("a result that a row limits to a period must not be cached beyond it", async () => {
  const options = prices(({ cache, origin }) => ({
    get: (item) =>
      cache.getOrLoad(item, async () => {
        const { from, until } = (await origin.get<{ from: string; until: string }>("sale"))!;
        return new Date() >= new Date(from) && new Date() < new Date(until) ? 1 : origin.get<number>(item);
      }),
  }));
  const rows = { ...options.rows, sale: { from: "2029-05-01", until: "2029-05-02" } };
  await expect(checkCaching({ ...options, rows })).rejects.toThrow(
    "get returns a wrong result, if time passes.",
  );
});

test("every cause is reported, and accepting one leaves the other", async () => {
  const report = mkdtempSync(join(tmpdir(), "caching-"));
  onTestFinished(() => rmSync(report, { recursive: true }));
  const options = prices(({ cache, origin }) => ({
    async get(item) {
      const hit = await cache.get<number>(item);
      const price = hit ?? (await origin.get<number>(item));
      if (hit === undefined) await cache.set(item, price);
      return price;
    },
    async set(item, price) {
      await cache.delete(item);
      await origin.set(item, price);
    },
  }));
  const error = await failureOf(checkCaching({ ...options, report }));
  const early = "get returns an old value after set, if set is slow.";
  expect(summariesOf(error)).toEqual([early, "cache-aside race in get."]);
  expect(error.message).toMatch(/Timeline.*FAULT stall.*getOrLoad.*Failed with seed 1/s);
  expect(existsSync(error.report!)).toBe(true);

  const knownFailures = error.knownFailures!;
  const rest = await failureOf(checkCaching({ ...options, knownFailures: knownFailures.slice(1) }));
  expect(summariesOf(rest)).toEqual([early]);
  await checkCaching({ ...options, knownFailures });
});

test("a replay still fails after an edit has moved the step of its fault", async () => {
  const replay = [
    { call: "set", args: ["tea", 4], fault: { kind: "stall", step: 1, moment: "response" } },
    { call: "get", args: ["tea"] },
    { waitMs: 0 },
    { call: "get", args: ["tea"] },
  ] as const;
  const edited = prices(({ cache, origin }) => ({
    async set(item, price) {
      await origin.get("audit");
      await origin.get(item);
      await origin.set(item, price);
      await cache.delete(item).then(() => cache.set(item, 3));
    },
  }));
  await expect(checkCaching({ ...edited, replay })).rejects.toThrow("get returns an old value after set");
  await expect(checkCaching({ ...prices(() => ({ async set() {} })), replay })).rejects.toThrow(
    "the stall in set no longer happens",
  );
});

test("a read that waits for a lock which nobody releases never returns", async () => {
  const options = prices((_, correct) => {
    let turn = Promise.resolve<number | undefined>(0);
    return {
      get: (item) =>
        new Promise((resolve, reject) => {
          turn = turn.then(() =>
            correct.get(item).then(
              (price) => (resolve(price), price),
              (error) => (reject(error), new Promise(() => {})),
            ),
          );
        }),
    };
  });
  expect(summariesOf(await failureOf(checkCaching(options)))).toContain(
    "get never returns, if the origin fails during get.",
  );
});

describe("a test that tests nothing fails", () => {
  const outside = new Map<string, number | undefined>();
  test.each<[string, Parameters<typeof prices>[0]]>([
    ["no result came from the cache", ({ origin }) => ({ get: (item) => origin.get(item) })],
    ["all its calls failed", () => ({ set: () => Promise.reject(new Error("no")) })],
    ["changed the result of no read", (_, { set }) => ({ set: (_item, price) => set("other", price) })],
    ["not repeatable without a cache", () => ({ get: async () => Math.random() })],
    ["not repeatable without a cache", () => ({ get: async () => Date.now() })],
    [
      "State survives outside create",
      (_, { get }) => ({
        get: async (item) => outside.get(item) ?? outside.set(item, await get(item)).get(item),
      }),
    ],
  ])("with the message %s", (message, change) =>
    expect(checkCaching(prices(change))).rejects.toThrow(message),
  );
});

test("wrong options are rejected, by the types too", async () => {
  // @ts-expect-error -- A call is a list of arguments.
  await expect(checkCaching({ ...prices(), reads: { get: ["tea"] } })).rejects.toThrow(
    "reads.get: expected a list of calls",
  );
  // @ts-expect-error -- The module has no such method.
  await expect(checkCaching({ ...prices(), reads: { gett: [["tea"]] } })).rejects.toThrow(
    /no method gett.*get/,
  );
  await expect(
    // @ts-expect-error -- The price is a number.
    checkCaching({ ...prices(), writes: { set: [["tea", fc.string()]] }, staleMs: -1 }),
  ).rejects.toThrow("staleMs");
});

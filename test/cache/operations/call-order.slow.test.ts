import { createControlledClock, ms } from "@phyxius/clock";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { createPick } from "../../../sim/cache/workload/api/api-call.ts";
import { unawaited } from "../../../sim/cache/workload/api/unawaited-calls.ts";
import {
  type Cache,
  type CacheError,
  type CacheSetup,
  createCache,
  createInMemoryNetwork,
} from "../../../src/index.ts";
import { KeyvPhyxius } from "../../../src/keyv/index.ts";
import { defined } from "../../support/defined.ts";
import { seedCount } from "../../support/depth.ts";

function start(count: number, setup: CacheSetup) {
  const clock = createControlledClock({ initialTime: 1_000_000 });
  const nodes = Array.from({ length: count }, (_, index) => `n${index + 1}`);
  const network = createInMemoryNetwork({ nodes, clock, latencyMs: 1 });
  const caches = nodes.map((node) => createCache({ transport: network.join(node), clock, ...setup }));
  async function run<A>(promise: Promise<A>): Promise<A> {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => (isSettled = true));
    for (let waitedMs = 0; waitedMs < 60_000; waitedMs++) {
      await clock.flush();
      if (isSettled) return promise;
      clock.advanceBy(1);
    }
    throw new Error("not settled after a minute");
  }
  const stop = (some: Cache[]) => run(Promise.all(some.map((cache) => cache.stop())));
  onTestFinished(async () => void (await stop(caches)));
  return { cache: caches[0] as Cache, clock, run, loseMajority: () => stop(caches.slice(1)) };
}

const codeOf = (call: Promise<unknown>) =>
  call.then(
    () => "ok",
    (error: CacheError) => error.code,
  );

describe.each([
  ["paxos", 1, {}],
  ["abd", 1, {}],
  ["paxos", 3, {}],
  ["paxos", 4, { nearCopies: {} }],
  ["multi-paxos", 3, {}],
  ["abd", 3, {}],
  ["async-primary", 3, {}],
] as const)("under %s on %i nodes with %j", (policy, count, setup) => {
  test("unawaited calls return what a sequential map returns", async () => {
    const { cache, clock, run } = start(count, { policy, ...setup });
    await run(cache.set("ready", 1, undefined, { deadlineMs: 10_000 }));
    // One node mixes synchronous paths with the queue, and is cheap to run.
    for (let seed = 0; seed < seedCount(count === 1 ? 100 : 10, 500); seed += 10) {
      const ids = Array.from({ length: 10 }, (_, index) => `seed ${(seed + index) * 7919}`);
      await run(
        Promise.all(ids.map((id) => unawaited({ cache, clock, id, left: () => ({ deadlineMs: 1000 }) }))),
      );
    }
  });
});

describe("a busy key", () => {
  const get = (cache: Cache) => cache.get("k");
  const touch = (cache: Cache) => cache.touch("k", 60_000);
  const increment = (cache: Cache) => cache.increment("k");
  const set = (cache: Cache) => cache.set("k", 1);

  test.each([
    ["abd", "sets and gets", [set, get]],
    ["abd", "touches and gets", [touch, get]],
    ["paxos", "sets, gets and touches", [set, get, touch]],
    ["paxos", "increments and gets", [increment, get]],
    ["multi-paxos", "increments and gets", [increment, get]],
  ])("needs only a few round trips under %s for alternating %s", async (policy, _, calls) => {
    const { cache, clock, run } = start(3, { policy });
    await run(cache.set("k", 0, undefined, { tags: ["t"], deadlineMs: 10_000 }));
    const startMs = clock.now().monoMs;
    await run(Promise.all(Array.from({ length: 100 }, () => calls.map((call) => call(cache))).flat()));
    expect(clock.now().monoMs - startMs).toBeLessThan(30);
  });

  const remove = (cache: Cache) => cache.delete("k");
  const claim = (cache: Cache) => cache.compareAndSet("k", null, 5).then(({ isSet }) => isSet);
  const taggedSet = (cache: Cache) => cache.set("k", 1, undefined, { tags: ["t"] });

  describe.each(["paxos", "multi-paxos"])("under %s serves 1,000 calls a second that alternate", (policy) => {
    test.each([
      ["set and increment", [set, increment], [undefined, 2]],
      ["delete and increment", [remove, increment], [undefined, 1]],
      ["tagged set and increment", [taggedSet, increment], [undefined, 2]],
      ["delete and compare-and-set", [remove, claim, claim], [undefined, true, false]],
      ["set, increment and get", [set, get, increment, get, increment], [undefined, 1, 2, 2, 3]],
      [
        "all of these",
        [remove, claim, get, increment, claim, set],
        [undefined, true, 5, 6, false, undefined],
      ],
    ])("%s", async (_, calls, results) => {
      const { cache, clock, run } = start(3, { policy, timing: { deadlineMs: 100 } });
      await run(cache.set("k", 0, undefined, { deadlineMs: 10_000 }));
      const made: Promise<unknown>[] = [];
      for (let index = 0; index < 300; index++) {
        made.push(defined(calls[index % calls.length])(cache).catch((error: CacheError) => error.code));
        clock.advanceBy(1);
        await clock.flush();
      }
      expect(await run(Promise.all(made))).toEqual(
        made.map((_call, index) => results[index % results.length]),
      );
    });
  });

  test.each(["paxos", "multi-paxos"])("under %s, a set waits for calls that look up tags", async (policy) => {
    const { cache, run } = start(3, { policy });
    for (const [first, result] of [
      [increment, 1],
      [claim, true],
    ] as const) {
      await run(cache.set("k", 7, undefined, { tags: ["t"], deadlineMs: 10_000 }));
      await run(cache.deleteTag("t"));
      const calls = [first(cache), cache.set("k", 20), get(cache), increment(cache), claim(cache)];
      expect(await run(Promise.all(calls))).toEqual([result, undefined, 20, 21, false]);
    }
  });

  test("keeps serving calls that cannot be combined when they arrive too fast", async () => {
    const { cache, clock, run } = start(3, { policy: "paxos", timing: { deadlineMs: 100 } });
    const codes: Promise<string>[] = [];
    for (let round = 0; round < 400; round++) {
      codes.push(codeOf(set(cache)), codeOf(increment(cache)), codeOf(touch(cache)));
      clock.advanceBy(1);
      await clock.flush();
    }
    const ends = await run(Promise.all(codes));
    expect(ends.slice(600, 900).filter((code) => code === "ok").length).toBeGreaterThan(30);
    expect(ends).not.toContain("indeterminate");
  });
});

test.each(["paxos", "abd", "multi-paxos", "quorum", "chain", "async-primary"])(
  "under %s, a touch misses a value whose tag was deleted",
  async (policy) => {
    const { cache, run } = start(3, { policy });
    await run(cache.set("k", 1, 60_000, { tags: ["t"], deadlineMs: 10_000 }));
    const calls = [
      cache.touch("k", 90_000),
      cache.deleteTag("t"),
      cache.touch("k", 90_000),
      cache.set("k", 2),
    ];
    expect(await run(Promise.all(calls))).toEqual([true, undefined, false, undefined]);
  },
);

test("on one node, an update that was held back ends once it is the only call", async () => {
  const { cache, clock, run } = start(1, { policy: "paxos" });
  await run(cache.set("ready", 1));
  // An endless loop of attempts would let no timer run, so the test's timeout could not end it.
  let attempts = 0;
  cache.subscribe(({ type }) => {
    if (type !== "cache.update.started" || ++attempts !== 100) return;
    vi.spyOn(clock, "now").mockImplementationOnce(() => {
      throw new Error("the update has made 100 attempts");
    });
  });
  const calls = [
    cache.set("k", 1, undefined, { tags: ["t"] }),
    cache.increment("k"),
    cache.deleteTag("t"),
    cache.increment("k"),
  ];
  expect(await run(Promise.all(calls))).toEqual([undefined, 2, undefined, 1]);
});

test("a loader may use its own key, and a later write wins over its load", async () => {
  const { cache, run } = start(3, { policy: "paxos" });
  const loader = async () => ((await cache.get<number>("k")) ?? 0) + 10;
  const [loaded] = await run(Promise.all([cache.getOrLoad("k", loader), cache.set("k", 1)]));
  expect([loaded, await run(cache.get("k"))]).toEqual([11, 1]);
});

test("a call does not wait until a large batch gets to its key", async () => {
  const { cache, run } = start(3, { policy: "paxos" });
  const part = cache.namespace("n");
  const entries = Array.from({ length: 50 }, (_, index) => [`k${index}`, index] as const);
  const writing = part.setMany(entries, undefined, { concurrency: 1 });
  expect(await run(part.get("k49", { deadlineMs: 30 }))).toBe(49);
  await run(writing);
});

test("a write that does not fit leaves the writes that it would have overwritten", async () => {
  const { cache, run } = start(3, { policy: "paxos", limits: { bytesMax: 2000 } });
  await run(cache.set("k", 0));
  await run(cache.set("other", "x".repeat(5000)));
  const calls = [cache.set("k", 1), cache.set("k", 2), cache.get("k"), cache.set("k", "x".repeat(5000))];
  expect(await run(Promise.all(calls.map(codeOf)))).toEqual(["ok", "ok", "ok", "store-full"]);
  expect([await calls[2], await run(cache.get("k"))]).toEqual([2, 2]);
});

test("without a majority, waiting calls end by their own deadlines, and a load waits for none", async () => {
  const { cache, clock, run, loseMajority } = start(3, { policy: "abd" });
  await loseMajority();
  await run(clock.sleep(ms(8000)));
  const startMs = clock.now().monoMs;
  const codes = [cache.set("k", 1), cache.get("k"), cache.set("k", 2)].map(codeOf);
  expect(await run(cache.getOrLoad("k", () => 3))).toBe(3);
  expect(clock.now().monoMs).toBe(startMs);
  expect(await run(Promise.all(codes))).toEqual(["unavailable", "unavailable", "unavailable"]);
  expect(clock.now().monoMs - startMs).toBeLessThanOrEqual(1001);
});

describe("the Keyv adapter", () => {
  const KEYS = Array.from({ length: 18 }, (_, index) => `k${index}`);
  const TOO_LARGE = "x".repeat(2000);

  test.each(["paxos", "abd"])("returns under %s what a sequential map returns", async (policy) => {
    const { cache, run } = start(3, { policy, limits: { valueBytesMax: 1000 } });
    const [store, model, pick] = [new KeyvPhyxius(cache), new Map<string, number>(), createPick(policy)];
    const calls: ((key: string, value: number) => [Promise<unknown>, unknown])[] = [
      (key) => [store.get(key), model.get(key)],
      () => [store.getMany(KEYS), KEYS.map((key) => model.get(key))],
      (key, value) => [store.set(key, value), model.set(key, value).has(key)],
      (key) => [codeOf(store.set(key, TOO_LARGE)), (model.delete(key), "invalid-value")],
      (key) => [store.delete(key), model.delete(key)],
      (_, value) => [
        store.setMany(KEYS.map((key) => ({ key, value }))),
        KEYS.map((key) => model.set(key, value).has(key)),
      ],
      () => [store.deleteMany(KEYS).then(() => {}), model.clear()],
      () => [store.clear(), model.clear()],
    ];
    for (let burst = 0; burst < seedCount(8, 300); burst++) {
      const made = Array.from({ length: 8 }, (_, index) =>
        defined(calls[pick(calls.length)])("k17", 8 * burst + index),
      );
      expect(await run(Promise.all(made.map(([call]) => call)))).toEqual(
        made.map(([, expected]) => expected),
      );
    }
  });

  test("lets a read and the write after it share one deadline, and waits less once the outage is known", async () => {
    const { cache, clock, run, loseMajority } = start(3, { policy: "paxos" });
    const store = new KeyvPhyxius(cache);
    async function wrapMs(): Promise<number> {
      const startMs = clock.now().monoMs;
      const codes = [await run(codeOf(store.get("k"))), await run(codeOf(store.set("k", 1)))];
      expect(codes).toEqual(["unavailable", "unavailable"]);
      return clock.now().monoMs - startMs;
    }
    await loseMajority();
    expect(await wrapMs()).toBeLessThan(1100);
    await run(clock.sleep(ms(12_000)));
    expect(await wrapMs()).toBeLessThan(150);
  });
});

/** What a search leaves out, and that it finds the same without it. */
import { describe, expect, test } from "vitest";
import type { Data } from "../../../sim/engine/contract/history.ts";
import type { TrialScenario } from "../../../sim/campaign/trials/trials.ts";
import { exposureOf } from "../../../sim/services/trials/races/likelihood.ts";
import { defined } from "../../support/defined.ts";
import { call } from "./race-data.ts";
import { catalogOf, type Handling, listing, type Routes, search, SETUP, tryAll } from "./scripted-site.ts";

const countOf = (log: readonly string[], entry: string): number =>
  log.filter((each) => each === entry).length;

const increment = async ({ read, write }: Handling): Promise<void> => {
  const [row] = await read("a");
  await write({ a: { id: 1, n: Number(row?.["n"]) + 2 } });
};
const base: Routes = { [SETUP]: ({ write }) => write({ a: { id: 1, n: 5 } }), "GET /a": listing("a") };
const counter: Routes = { ...base, "POST /a": increment };
const appending: Routes = {
  ...base,
  async "POST /a"({ read, write, body }) {
    await read("a");
    await write({ a: body });
  },
};
const twoSteps: Routes = {
  "GET /a": listing("a", "b"),
  async "POST /a"({ write, body }) {
    await write({ a: body });
    await write({ b: body });
  },
};

/** As a campaign does: a search, and then the plan of its first suspect. */
async function confirmed(scenario: TrialScenario, routes: Routes) {
  const { catalog, pairs } = await search(scenario, routes, { isSearch: true });
  const at = pairs.findIndex(({ isSuspect }) => isSuspect);
  const pair = { ...defined(catalog.pairs[at]).pair, suspect: pairs[at]?.suspectTrial };
  return { pair, ...(await tryAll(routes, catalog, { pairs: [pair] })) };
}

describe("the reads that check a service's state after a race or fault", () => {
  /** It has a call of its own, so that only its answers show the cache. */
  const cached = (refills: boolean): Routes => ({
    ...base,
    async "GET /a"({ read, memory }) {
      await read(refills ? "users" : "a");
      if (refills && !memory.has("a")) memory.set("a", await read("a"));
      return { a: memory.get("a") ?? [] };
    },
    async "PUT /a"({ write, memory, body, read }) {
      await write({ a: { id: 1, ...body } });
      await read("users");
      if (refills) memory.delete("a");
      else memory.set("a", [body] as Data);
    },
  });

  test("no database-backed read is sent after a race whose outcome matches a sequential run", async () => {
    const { pairs, log } = await search("races", appending, { isSearch: true });
    expect(pairs.map(({ orderCount, isSuspect }) => [orderCount, isSuspect])).toEqual([
      [1, false],
      [1, false],
    ]);
    expect(countOf(log, "GET /a")).toBe(0);
  });

  test.each([
    ["that a read refills", true, "stale-read"],
    ["that writes keep", false, "wrong-read"],
  ])("an in-memory cache %s is still checked by reads", async (_, refills, rule) => {
    const { catalog, rules } = await confirmed("races", cached(refills));
    expect(catalog.storedReads).toEqual([]);
    expect(rules).toEqual([rule]);
  });

  test("find a stale cached value even if the cache was filled during setup", async () => {
    const warm = cached(true);
    const routes: Routes = {
      ...warm,
      async [SETUP](handling) {
        await base[SETUP]?.(handling);
        await warm["GET /a"]?.(handling);
      },
    };
    expect((await confirmed("races", routes)).rules).toEqual(["stale-read"]);
  });

  test("skipping reads after all-or-nothing outcomes gives the same results with fewer requests", async () => {
    const routes = { ...twoSteps, "GET /b": listing("b"), "GET /c": listing("a") };
    const searched = await search("partial-failures", routes, { isSearch: true });
    const whole = await tryAll(routes, searched.catalog, { isSearch: true, storedReads: [] });
    expect(searched.pairs).toEqual(whole.pairs);
    expect(searched.pairs.some(({ isSuspect }) => isSuspect)).toBe(true);
    expect(countOf(searched.log, "GET /c")).toBeLessThan(countOf(whole.log, "GET /c"));
  });

  test("a fault that breaks reads permanently is found even though nothing is stored", async () => {
    const routes: Routes = {
      "GET /a": (handling) => (handling.memory.has("broken") ? Promise.resolve(500) : listing("a")(handling)),
      "POST /a": ({ write, body, memory }) =>
        write({ a: body }).catch(() => (memory.set("broken", true), 500)),
    };
    const { catalog, rules } = await confirmed("partial-failures", routes);
    expect([catalog.storedReads, rules]).toEqual([["GET /a"], ["reads-fail"]]);
  });
});

describe("confirmation of suspected failures", () => {
  test.each([
    ["races", counter, "lost-update"],
    ["partial-failures", twoSteps, "part-visible"],
  ] as const)(
    "a suspected failure from the %s search is confirmed without a reboot",
    async (scenario, routes, rule) => {
      const { rules, log, findings, pair } = await confirmed(scenario, routes);
      expect([rules, countOf(log, "reboot")]).toEqual([[rule], 0]);
      expect(findings[0]?.suspect).toEqual(defined(pair.suspect));
    },
  );

  test("a plan whose saved interleaving no longer fails tries the other interleavings", async () => {
    const { pair, catalog } = await confirmed("races", counter);
    const suspect = {
      order: { kind: "overlap", first: 0, at: { kind: "gone", nth: 0, holdMs: 9 } },
    } as const;
    const { rules } = await tryAll(counter, catalog, { pairs: [{ ...pair, suspect }] });
    expect(rules).toEqual(["lost-update"]);
  });

  test("a suspected race that depends on memory left by earlier attempts is marked as unconfirmed", async () => {
    const routes: Routes = {
      ...base,
      async "POST /a"(handling) {
        const { memory, read, write } = handling;
        memory.set("count", Number(memory.get("count") ?? 0) + 1);
        if (Number(memory.get("count")) > 2) return increment(handling);
        const n = 5 + 2 * Number(memory.get("count"));
        await read("a");
        await write({ a: { id: 1, n: Math.max(n, 5 + 2 * Number(memory.get("count"))) } });
      },
    };
    const catalog = await catalogOf("races", counter);
    const { pairs } = await tryAll(routes, catalog, { pairs: [defined(catalog.pairs[0]).pair] });
    expect(pairs).toMatchObject([{ isSuspect: false, isUnconfirmed: true }]);
  });

  test("the race search reports one finding for several warnings with the same cause", async () => {
    const routes: Routes = {
      async "POST /a"({ read, write }) {
        const before = await read("a");
        if ((await read("a")).length !== before.length) return 500;
        return write({ a: {} });
      },
    };
    const { pairs, findings } = await search("races", routes, { isSearch: true });
    expect(pairs.filter(({ warning }) => warning !== undefined).length).toBeGreaterThan(1);
    expect(findings).toMatchObject([{ rule: "server-error", cause: pairs[0]?.warningCause }]);
  });
});

describe("the setup of a service that restarts for each attempt", () => {
  const remembering = (isStored: boolean): Routes => ({
    async [SETUP]({ write, memory }) {
      await write({ a: { id: 1, n: 5 } });
      memory.set("session", true);
    },
    "GET /a": async ({ read, memory }) => ({ a: await read("a"), last: memory.get("last") ?? null }),
    async "POST /a"(handling) {
      if (!isStored && !handling.memory.has("session")) return 401;
      handling.memory.set("last", true);
      return increment(handling);
    },
  });

  test.each([
    { isStored: true, isSentAgain: false },
    { isStored: false, isSentAgain: true },
  ])(
    "is repeated only if its result was held in memory, not in the database: %j",
    async ({ isStored, isSentAgain }) => {
      const { log, pairs } = await search("races", remembering(isStored), { isSearch: true });
      expect(pairs[0]).toMatchObject({ isSuspect: true });
      expect([countOf(log, SETUP) > 1, log.includes("restart")]).toEqual([isSentAgain, !isSentAgain]);
    },
  );
});

describe("prioritizing the requests to race", () => {
  const other = { calls: [], reads: new Set<string>(), writes: new Set(["a"]) };
  const read = (table: string, body?: string) =>
    call("A#1", "select", { reads: [table], ...(body && { body }) });
  const write = (table: string) => call("A#1", "update", { writes: [table] });
  const locked = { ...read("a"), request: { ...read("a").request, body: "select n from a for update" } };

  test.each([
    ["writes what it has read", [read("a"), write("a")], 3],
    ["writes something else", [read("a"), write("b")], 2],
    ["has a lock", [locked, write("a")], 1],
    [
      "goes on without a lock",
      [{ ...locked, answer: { noChange: "no-match" } } as typeof locked, write("a")],
      3,
    ],
    ["reads after its write", [write("a"), read("a")], 0],
    ["reads something else", [read("b"), write("a")], 0],
  ])("a request is rated by how likely a race is to outdate its read: one that %s", (_, calls, exposure) => {
    expect(exposureOf({ ...other, calls }, other)).toBe(exposure);
  });

  test("a read-then-write request is searched before one with two writes", async () => {
    const catalog = await catalogOf("races", { "POST /b": defined(twoSteps["POST /a"]), ...counter });
    expect(catalog.pairs[0]?.pair.requests).toEqual(["POST /a-1", "POST /a-1"]);
  });
});

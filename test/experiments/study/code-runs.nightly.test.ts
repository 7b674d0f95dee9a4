import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";
import { explore } from "../../../sim/cli/library/explore.ts";
import type { StudyResult } from "../../../sim/cli/library/study-result.ts";
import type { OwnSystem } from "../../../sim/engine/registry/custom/own-system.ts";
import type { StudyDefinition } from "../../../sim/experiments/study/definition.ts";
import { cli } from "../../support/cli.ts";
import { ms } from "@phyxius/clock";
import { defined } from "../../support/defined.ts";

type Fields = Partial<Omit<StudyDefinition, "scenario">> & { readonly scenario?: object };

const constant = (delay: string) => ({ kind: "constant" as const, delay });
const SCENARIO = {
  cpu: "none",
  network: { latency: constant("10ms") },
  workload: { clients: 1, rate: "50/s", arrivals: "even" },
  phases: { safety: "2s", settle: "1s" },
} as const;

function exploreWith({ scenario, ...fields }: Fields): Promise<StudyResult> {
  return explore({
    name: "s",
    story: "Why.",
    policy: "abd",
    seeds: 2,
    measures: ["read-p50"],
    scenario: { ...SCENARIO, ...scenario },
    ...fields,
  });
}

async function valuesOf(fields: Fields): Promise<Record<string, number | null>> {
  const { rows } = await exploreWith(fields);
  return Object.fromEntries(Object.entries(rows[0]?.figures ?? {}).map(([name, { value }]) => [name, value]));
}

describe("a study's own client", () => {
  test("is measured as one operation, with its sleeps, its calls and the way to another machine", async () => {
    const values = await valuesOf({
      async client({ get, sleep }) {
        await sleep(0.25);
        await get("a");
        return get("a", { via: "n2" });
      },
      measures: ["read-p50", { name: "calls", each: ({ calls }) => calls }],
    });
    // A read of abd takes one round trip of 20 ms, and the way to n2 another.
    expect(values).toEqual({ "read-p50": 0.25 + 20 + 40, calls: 2 });
  });

  test("reads its own write through another machine only if the quorums overlap", async () => {
    const staleShareOf = async (policy: string) =>
      valuesOf({
        policy,
        // The way to n2 is quick, except for the write's own messages.
        scenario: {
          network: {
            latency: constant("1ms"),
            reorder: "100%",
            messages: { store: { latency: constant("50ms") } },
          },
        },
        async client({ set, get, now }) {
          const written = await set(`k${now()}`, 7);
          const read = await get(written.key, { via: "n2" });
          return { ...read, isStale: read.value !== 7 };
        },
        measures: [{ name: "stale", share: ({ result }) => result["isStale"] === true }],
      });
    expect(await staleShareOf("quorum(read=1,write=1)")).toEqual({ stale: 1 });
    expect(await staleShareOf("quorum(read=2,write=2)")).toEqual({ stale: 0 });
  });

  test("gets a failed reply at its timeout, and fails as a whole at the deadline", async () => {
    const timedOut = await valuesOf({
      client: async ({ get }) => ({ ok: (await get("a", { timeoutMs: 5 })).error === "timeout" }),
    });
    const late = await valuesOf({ client: ({ sleep }) => sleep(1001).then(() => ({ ok: true })) });
    expect([timedOut, late]).toEqual([{ "read-p50": 5 }, { "read-p50": Infinity }]);
  });

  test("waits in vain for a machine that a partition has cut off", async () => {
    const faults = [{ kind: "partition", sides: ["n2", "*"], at: "1s", lasts: "1s" }];
    const values = await valuesOf({
      scenario: { faults },
      client: ({ get }) => get("a", { via: "n2", timeoutMs: 300 }),
      measures: [
        {
          name: "timeouts",
          where: ({ dueMs }) => dueMs > 1000 && dueMs < 2000,
          share: ({ error }) => error === "timeout",
        },
      ],
    });
    expect(values).toEqual({ timeouts: 1 });
  });

  test("loses a request or a response on its way to another machine, but no call to its own", async () => {
    const availabilityVia = async (via: string) => {
      const values = await valuesOf({
        policy: "quorum(read=1,write=3)",
        scenario: {
          network: { latency: constant("1ms"), loss: "20%" },
          workload: { clients: 1, from: "n1", rate: "400/s" },
        },
        client: ({ get }) => get("a", { via, timeoutMs: 20 }),
        measures: ["availability"],
      });
      return values["availability"];
    };
    expect(await availabilityVia("n2")).toBeCloseTo(0.8 * 0.8, 1);
    expect(await availabilityVia("n1")).toBe(1);
  });

  test("in a closed loop sends its next request when the function has returned", async () => {
    const values = await valuesOf({
      scenario: { workload: { clients: 1, operations: 20, think: "10ms" } },
      client: ({ sleep }) => sleep(30).then(() => ({ ok: true })),
      measures: [
        { name: "gap", value: (all) => ((all.at(-1)?.dueMs ?? 0) - (all[0]?.dueMs ?? 0)) / (all.length - 1) },
      ],
    });
    expect(values["gap"]).toBeCloseTo(40);
  });

  test("loads the origin's version with getOrLoad, which is a hit only without waiting for a load", async () => {
    const values = await valuesOf({
      scenario: { origin: { serviceTime: "100ms" }, workload: { clients: 1, operations: 1 } },
      async client({ getOrLoad, origin }) {
        await origin.write("a");
        const loaded = await Promise.all([getOrLoad("a"), getOrLoad("a")]);
        const replies = [...loaded, await getOrLoad("a")];
        return {
          ok: replies.every(({ value }) => value === 1),
          hits: replies.filter(({ isHit }) => isHit).length,
        };
      },
      measures: ["availability", { name: "hits", each: ({ result }) => result["hits"] }],
    });
    expect(values).toEqual({ availability: 1, hits: 1 });
  });

  test("has stale reads if it caches a version of the origin without invalidating it", async () => {
    const values = await valuesOf({
      scenario: { origin: { serviceTime: "1ms" }, workload: { clients: 1, operations: 10, think: "1ms" } },
      async client({ get, set, origin }) {
        const cached = await get("a");
        if (!cached.isHit) await set("a", (await origin.read("a")).value);
        await origin.write("a");
        return cached;
      },
      measures: ["origin-stale-reads", "hit-ratio"],
    });
    expect(values).toEqual({ "origin-stale-reads": 0.9, "hit-ratio": 0.9 });
  });
});

describe("a study's own measure", () => {
  test("has no evidence over no operations, so its bound is not met", async () => {
    const measures = [{ name: "mine", where: () => false, value: () => 0 }];
    const { rows, recommended } = await exploreWith({ measures, bounds: ["mine < 1"] });
    expect(rows[0]?.figures["mine"]).toMatchObject({ value: null, operations: { count: 0 } });
    expect(recommended).toEqual([]);
  });

  test("can be the cost, and use the point and the built-in measures", async () => {
    const { recommended, rows } = await explore({
      name: "s",
      story: "Why.",
      seeds: 2,
      confirmSeeds: 0,
      parameters: { price: [3, 2] },
      policy: "abd",
      scenario: { ...SCENARIO, workload: { ...SCENARIO.workload, mix: { get: 1 } } },
      measures: [{ name: "bill", value: (_, { price }, run) => price * run.measure("read-p50") }],
      bounds: ["bill < 100"],
      cost: "bill",
    });
    expect(rows.map(({ figures }) => figures["bill"]?.value)).toEqual([60, 40]);
    expect(recommended.map(({ point }) => point)).toEqual([{ price: 2 }]);
  });
});

test("a policy function may return the user's own system", async () => {
  const systemWith = (serviceMs: number): OwnSystem => ({
    summary: "Only waits.",
    operations: { call: {} },
    start: ({ clock }) => ({ perform: () => clock.sleep(ms(serviceMs)).then(() => ({ result: "ok" })) }),
  });
  const { rows } = await exploreWith({
    parameters: { serviceMs: [0.5, 2] },
    policy: ({ serviceMs }) => systemWith(Number(serviceMs)),
    measures: ["write-p50"],
  });
  expect(rows.map(({ figures }) => figures["write-p50"]?.value)).toEqual([0.5, 2]);
});

const typo = (): never => {
  throw new TypeError("a typo");
};
const seen = new Set<string>();
const HERE = /TypeError: a typo, thrown at .*code-runs.nightly.test.ts:\d+/;

test.each<[string, Fields, RegExp]>([
  ["an error of the client", { client: async () => typo() }, HERE],
  [
    "an error in a branch that lost a race",
    { client: ({ get, sleep }) => Promise.race([get("a"), sleep(30).then(typo)]) },
    HERE,
  ],
  [
    "an error that Promise.any would hide",
    { client: ({ get, sleep }) => Promise.any([get("a"), sleep(1).then(typo)]) },
    HERE,
  ],
  ["an unhandled rejection", { client: ({ get, sleep }) => (void sleep(30).then(typo), get("a")) }, HERE],
  ["an error of state", { state: typo, client: ({ get }) => get("a") }, HERE],
  ["an error of a measure", { measures: [{ name: "mine", each: typo }] }, HERE],
  [
    "an error of an own system",
    {
      policy: {
        summary: "s",
        operations: { f: {} },
        start: () => ({ perform: async () => typo() }),
      } as OwnSystem,
    },
    HERE,
  ],
  [
    "a wrong argument, even if the client catches the error",
    {
      async client({ get }) {
        try {
          return await get("a", { via: "n9" });
        } catch {
          return { ok: false };
        }
      },
    },
    /via: .*"n9"/,
  ],
  [
    "a client that returns nothing",
    { client: (async () => undefined) as never },
    /the client returned nothing/,
  ],
  [
    "a client that only writes for a read",
    { client: ({ set }) => set("a") },
    /only writes for a request that counts as a read/,
  ],
  [
    "real randomness",
    { client: async () => ({ ok: Math.random() < 2 }) },
    /Math.random at .* use client.now/,
  ],
  [
    "a variable that outlives its run",
    {
      async client({ request, get }) {
        if (seen.has(request.key)) return { ok: true };
        seen.add(request.key);
        return get(request.key);
      },
    },
    /outlives its run/,
  ],
  ["NaN from a measure", { measures: [{ name: "mine", value: () => Number.NaN }] }, /mine returned NaN/],
  ["text from a measure", { measures: [{ name: "mine", each: (() => "1") as never }] }, /mine returned "1"/],
  [
    "a misspelled field in a measure",
    { measures: [{ name: "mine", share: ({ result }) => result["x"] as boolean }] },
    /share returned nothing/,
  ],
])("the study stops at %s", async (_, fields, message) => {
  const race = Reflect.get(Promise, "race");
  await expect(exploreWith(fields)).rejects.toThrow(message);
  expect(Reflect.get(Promise, "race")).toBe(race);
});

describe("a study's file", () => {
  const fixture = (name: string): string =>
    fileURLToPath(new URL(`../../fixtures/studies/${name}.ts`, import.meta.url));

  test("gives the same result with any number of workers", async () => {
    const [one, two] = await Promise.all(
      [1, 2].map((workers) => cli(["explore", fixture("retries"), "--workers", `${workers}`])),
    );
    expect(one?.stdout).toContain("attempts = 4");
    expect(defined(two).stdout).toBe(defined(one).stdout);
  });

  test("that throws exits with 2, and prints a command that replays the error", async () => {
    const { code, stderr } = await cli(["explore", fixture("mistake"), "--workers", "1"]);
    expect([code, stderr]).toEqual([2, expect.stringMatching(/a typo, thrown at .*mistake.ts:10/)]);
    const [, words = ""] = /npx cache-sim (replay .*)/.exec(stderr) ?? [];
    const replayed = await cli(words.split(" "));
    expect(replayed.stdout + replayed.stderr).toMatch(/a typo[^]*mistake.ts:10/);
  });
});

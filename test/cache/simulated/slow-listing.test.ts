import { expect, test } from "vitest";
import { API_NAMESPACE, FOREVER_MS } from "../../../sim/cache/workload/api/api-call.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import type { KeyPage } from "../../../src/index.ts";
import { outcomeOf, repeatedly } from "../../support/api-runs.ts";

/** Pages of two keys would take longer than the client waits. */
const FILLER = Array.from({ length: 100 }, (_, index) => [`filler ${index}`, index] as const);

const base = repeatedly("list", 1);
const plan: Plan = { ...base, network: { ...base.network, latency: { kind: "constant", ms: 10 } } };

const listWithout = (lost: string | null) =>
  listWith(plan, (page) => ({ ...page, keys: page.keys.filter((key) => key !== lost) }));

async function listWith(given: Plan, change: (page: KeyPage, from: number) => KeyPage) {
  const { violations, record } = await outcomeOf(given, (cache) => ({
    async listKeys(options) {
      if (options?.from === 0) await cache.namespace(API_NAMESPACE).setMany(FILLER, FOREVER_MS);
      return change(await cache.listKeys(options), options?.from ?? 0);
    },
  }));
  return {
    problems: violations.map(({ summary }) => summary),
    results: record.history.map(({ result }) => result),
  };
}

test("a simulated key listing that is short of time still completes without a violation", async () => {
  expect(await listWithout(null)).toEqual({ problems: [], results: ["ok"] });
});

test("the simulator's check of key listings reports a key missing from every page, even when listing is slow", async () => {
  const { problems } = await listWithout("listed k");
  expect(problems).toEqual([expect.stringContaining("is on no page of the keys")]);
});

const tinyPages: Plan = {
  ...plan,
  network: { ...plan.network, latency: { kind: "constant", ms: 25 } },
  deadlineMs: 3000,
  thresholds: { bytesPerKeyPage: 1 },
};

test("a key listing that runs out of time is not a violation if each page holds very few keys", async () => {
  expect(await listWith(tinyPages, (page) => page)).toEqual({ problems: [], results: ["ok"] });
});

test("the simulator reports a key listing that returns only empty pages until its time is up", async () => {
  const { problems } = await listWith(tinyPages, (_, from) => ({ keys: [], next: from + 1 }));
  expect(problems).toContainEqual(expect.stringContaining("nothing went wrong"));
});

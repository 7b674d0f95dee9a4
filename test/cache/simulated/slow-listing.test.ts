import { expect, test } from "vitest";
import { API_NAMESPACE, FOREVER_MS } from "../../../sim/cache/workload/api/api-call.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { outcomeOf, repeatedly } from "../../support/api-runs.ts";

/** Pages of two keys would take longer than the client waits. */
const FILLER = Array.from({ length: 100 }, (_, index) => [`filler ${index}`, index] as const);

const base = repeatedly("list", 1);
const plan: Plan = { ...base, network: { ...base.network, latency: { kind: "constant", ms: 10 } } };

async function listWithout(lost: string | null) {
  const { violations, record } = await outcomeOf(plan, (cache) => ({
    async listKeys(options) {
      if (options?.from === 0) await cache.namespace(API_NAMESPACE).setMany(FILLER, FOREVER_MS);
      const page = await cache.listKeys(options);
      return { ...page, keys: page.keys.filter((key) => key !== lost) };
    },
  }));
  return {
    problems: violations.map(({ summary }) => summary),
    results: record.history.map(({ result }) => result),
  };
}

test("a listing that runs short of time is finished", async () => {
  expect(await listWithout(null)).toEqual({ problems: [], results: ["ok"] });
});

test("a listing that runs short of time still notices a missing key", async () => {
  const { problems } = await listWithout("listed k");
  expect(problems).toEqual([expect.stringContaining("is on no page of the keys")]);
});

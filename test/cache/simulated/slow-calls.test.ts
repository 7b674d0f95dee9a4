import { ms } from "@phyxius/clock";
import { expect, test } from "vitest";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { inNamespaces, outcomeOf, repeatedly } from "../../support/api-runs.ts";

/** A call whose first write or load takes most of its time, and then misses a deadline. */
async function problemsOf(f: string, latencyMs: number): Promise<string[]> {
  const base = repeatedly(f, 1);
  const plan: Plan = {
    ...base,
    deadlineMs: 3000,
    network: { ...base.network, latency: { kind: "constant", ms: latencyMs } },
  };
  const { violations, record } = await outcomeOf(plan, (cache) => {
    const slow =
      <Given extends unknown[], Result>(method: (...given: Given) => Promise<Result>) =>
      async (...given: Given) => {
        const result = await method(...given);
        await cache
          .lookupOrLoad("slow", () => new Promise(() => {}), { loadMs: ms(2000), deadlineMs: 2000 })
          .catch(() => {});
        await cache.get("too late", { deadlineMs: 1 });
        return result;
      };
    return inNamespaces((part) => ({
      set: slow(part.set.bind(part)),
      getOrLoad: slow(part.getOrLoad.bind(part)),
      lookupOrLoad: slow(part.lookupOrLoad.bind(part)),
      getOrLoadMany: slow(part.getOrLoadMany.bind(part)),
    }))(cache);
  });
  expect(record.history.map(({ result }) => result)).toEqual(["indeterminate"]);
  return violations.map(({ invariant }) => invariant);
}

test("load may run out of time on a network that is too slow for its largest batch", async () => {
  expect(await problemsOf("load", 5)).toEqual([]);
});

test("on a faster one, that is a violation", async () => {
  expect(await problemsOf("load", 4)).toContain("no-unhandled-rejection");
});

test("a call with few round trips has no such excuse", async () => {
  expect(await problemsOf("remaining", 5)).toContain("no-unhandled-rejection");
});

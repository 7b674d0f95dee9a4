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

test("a single write that takes half of the time has no such excuse", async () => {
  expect(await problemsOf("remaining", 5)).toContain("no-unhandled-rejection");
});

/** Each call of `remaining` takes 900 ms longer, so that the fourth is too late. */
async function problemsOfManyCalls(latencyMs: number, changes: Partial<Plan> = {}): Promise<string[]> {
  const base = repeatedly("remaining", 1);
  const network: Plan["network"] = { ...base.network, latency: { kind: "constant", ms: latencyMs } };
  const plan = { ...base, deadlineMs: 3000, network, ...changes };
  const { violations, record } = await outcomeOf(plan, (cache) => {
    const late =
      (method: (...given: never[]) => Promise<unknown>) =>
      async (...given: unknown[]) => {
        const { deadlineMs } = given.pop() as { deadlineMs: number };
        const waitMs = Math.min(900, deadlineMs - 1);
        const limits = { loadMs: ms(waitMs), deadlineMs: waitMs };
        await cache.lookupOrLoad("slow", () => new Promise(() => {}), limits).catch(() => {});
        return method(...([...given, { deadlineMs: deadlineMs - waitMs }] as never[]));
      };
    const names = ["set", "read", "touch", "remainingMs"] as const;
    return inNamespaces((part) =>
      Object.fromEntries(names.map((name) => [name, late(part[name].bind(part))])),
    )(cache);
  });
  expect(record.history.map(({ result }) => result)).toEqual(["indeterminate"]);
  return violations.map(({ invariant }) => invariant);
}

test("many slow calls are a violation unless the network or a detour explains them", async () => {
  expect(await problemsOfManyCalls(4)).toContain("no-unhandled-rejection");
  expect(await problemsOfManyCalls(5)).toEqual([]);
  expect(await problemsOfManyCalls(4, { detours: { "skip-own-vote": 0.05 } })).toEqual([]);
});

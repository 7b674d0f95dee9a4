import { ms } from "@phyxius/clock";
import { expect, test } from "vitest";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { inNamespaces, outcomeOf, repeatedly } from "../../support/api-runs.ts";

/** A call whose first write takes all of its time. */
async function problemsAt(latencyMs: number): Promise<string[]> {
  const base = repeatedly("remaining", 1);
  const plan: Plan = {
    ...base,
    deadlineMs: 3000,
    network: { ...base.network, latency: { kind: "constant", ms: latencyMs } },
  };
  const { violations, record } = await outcomeOf(plan, (cache) =>
    inNamespaces((part) => ({
      async set(...given: Parameters<typeof part.set>) {
        await part.set(...given);
        await cache
          .lookupOrLoad("slow", () => new Promise(() => {}), { loadMs: ms(3000), deadlineMs: 3000 })
          .catch(() => {});
      },
    }))(cache),
  );
  expect(record.history.map(({ result }) => result)).toEqual(["indeterminate"]);
  return violations.map(({ invariant }) => invariant);
}

test("a call may run out of time on a network that is too slow for the longest one", async () => {
  expect(await problemsAt(5)).toEqual([]);
});

test("on a faster one, that is a violation", async () => {
  expect(await problemsAt(4)).toContain("no-unhandled-rejection");
});

import { ms } from "@phyxius/clock";
import { expect, test } from "vitest";
import { inNamespaces, outcomeOf, repeatedly } from "../../support/api-runs.ts";

/** An API operation of 3 s whose first write takes so long, and then misses a deadline. */
async function problemsOf(slowMs: number): Promise<string[]> {
  const plan = { ...repeatedly("remaining", 1), deadlineMs: 3000 };
  const { violations, record } = await outcomeOf(plan, (cache) =>
    inNamespaces((part) => ({
      async set(...given: Parameters<typeof part.set>) {
        const result = await part.set(...given);
        await cache
          .lookupOrLoad("slow", () => new Promise(() => {}), { loadMs: ms(slowMs), deadlineMs: slowMs })
          .catch(() => {});
        await cache.get("too late", { deadlineMs: 1 });
        return result;
      },
    }))(cache),
  );
  expect(record.history.map(({ result }) => result)).toEqual(["indeterminate"]);
  return violations.map(({ invariant }) => invariant);
}

test("an API operation that times out without faults is not a violation", async () => {
  expect(await problemsOf(2000)).toEqual([]);
});

test("an API operation that fails without faults long before its deadline is a violation", async () => {
  expect(await problemsOf(100)).toEqual(["no-unhandled-rejection"]);
});

import { expect, test } from "vitest";
import type { LoadOptions } from "../../../src/index.ts";
import { inNamespaces, outcomeOf, repeatedly } from "../../support/api-runs.ts";

const base = repeatedly("load", 1);
/** This id chooses the source that fails while its value is stale. */
const operations = base.operations.map((operation) => ({ ...operation, input: { value: "c2:13:988:573" } }));
const plan = { ...base, operations, deadlineMs: 3000 };

test("retrying a failing loader on every stale read is a violation", async () => {
  const restless = inNamespaces((part) => ({
    lookupOrLoad: (key: string, loader: never, options: LoadOptions) =>
      part.lookupOrLoad(key, loader, key.startsWith("stale") ? { ...options, pauseMs: 1 } : options),
    getOrLoadMany: (keys: string[], loader: never, options: LoadOptions) =>
      part.getOrLoadMany(keys, loader, keys[0]?.startsWith("stale") ? { ...options, pauseMs: 1 } : options),
  }));
  expect((await outcomeOf(plan, () => ({}))).violations).toEqual([]);
  const { violations } = await outcomeOf(plan, restless);
  expect(violations[0]?.summary).toContain("a source that fails was asked 3 times");
});

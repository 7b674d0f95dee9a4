import { expect, test } from "vitest";
import type { Cache } from "../../../src/index.ts";
import { inNamespaces, outcomeOf, repeatedly } from "../../support/api-runs.ts";

const base = repeatedly("overtake", 30);
/** A plan with this operation has near copies. */
const near = { id: "c1#31", client: "c1", atMs: 6000, f: "near", key: "k", input: { value: "c1:31" } };
const plan = { ...base, operations: [...base.operations, near] };

async function problemsOf(change: (cache: Cache) => Partial<Cache>): Promise<string[]> {
  const { violations } = await outcomeOf(plan, change);
  return violations.map(({ summary }) => summary);
}

test("the simulator accepts a near-cache hit within the staleness limit after another node has cleared the namespace", async () => {
  expect(await problemsOf(() => ({}))).toEqual([]);
});

test("with near-cache copies, a loaded value that is still served long after its namespace was cleared is a violation", async () => {
  const problems = await problemsOf(inNamespaces(() => ({ clear: async () => {} })));
  expect(problems).toContainEqual(expect.stringContaining("a caller got the value from before clear"));
});

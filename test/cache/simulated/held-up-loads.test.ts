import { expect, test } from "vitest";
import type { ManyLoads } from "../../../src/operations/many-loads.ts";
import { inNamespaces, outcomeOf, repeatedly } from "../../support/api-runs.ts";

const base = repeatedly("load", 1);
/** This id chooses the load beside a slow one on another node. */
const operations = base.operations.map((operation) => ({ ...operation, input: { value: "c2:5:893:2121" } }));

/** @param times how many calls for the two keys load the second one only after the first */
async function problemsOf(times: number): Promise<string[]> {
  let calls = 0;
  const change = inNamespaces((part) => ({
    async getOrLoadMany(keys: string[], loader: never, options: never): Promise<ManyLoads> {
      if (keys.includes("quick") && calls++ < times) await part.getOrLoadMany(["slow"], loader, options);
      return part.getOrLoadMany(keys, loader, options);
    },
  }));
  const { violations } = await outcomeOf({ ...base, operations, deadlineMs: 3000 }, change);
  expect(calls).toBe(2);
  return violations.map(({ summary }) => summary);
}

test("a load that is delayed only once is not a violation", async () => {
  expect(await problemsOf(1)).toEqual([]);
});

test("the simulator reports a load that twice waits for another node's load of a different key", async () => {
  expect(await problemsOf(2)).toEqual([expect.stringContaining("while another node loaded another one")]);
});

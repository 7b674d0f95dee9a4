import { afterEach, describe, expect, test, vi } from "vitest";
import { checkIdleNodes } from "../../../sim/cache/errands/edges/idle-nodes.ts";
import { createPick } from "../../../sim/cache/errands/errand.ts";
import * as product from "../../../src/index.ts";
import { EDGES, expectNoAlarm } from "../../support/edges.ts";
import { outcomeOf, repeatedly } from "../../support/errand-runs.ts";

afterEach(() => void vi.restoreAllMocks());

describe("an edge check finds nothing wrong with the cache", () => {
  test.each(EDGES)("%s", (_, check) => expectNoAlarm(check, 2));
});

test("a node does not ask without end one whose life it has declared over", async () => {
  // In this draw two nodes restart and go on without the primary, which then answers again.
  expect(await checkIdleNodes(createPick("c3#220"))).toBeNull();
});

test("the operation edge reports what its check finds, and nothing else", async () => {
  const plan = repeatedly("edge", 8);
  const { record, violations } = await outcomeOf(plan, () => ({}));
  expect(violations).toEqual([]);
  expect(record.history.filter(({ f, result }) => f === "edge" && result === "ok")).toHaveLength(8);

  const { openCache } = product;
  vi.spyOn(product, "openCache").mockImplementation(async (setup) => ({
    ...(await openCache(setup)),
    set: async () => {},
  }));
  const reported = JSON.stringify((await outcomeOf(plan, () => ({}))).violations);
  expect(reported).toContain("wrong answer: in a small cluster");
  expect(reported).not.toContain("}: Error: wrong answer");
});

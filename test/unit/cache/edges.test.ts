import { createHash } from "node:crypto";
import { afterEach, describe, expect, test, vi } from "vitest";
import { checkIdleNodes } from "../../../sim/cache/errands/edges/background/idle-nodes.ts";
import { createPick } from "../../../sim/cache/errands/errand.ts";
import * as product from "../../../src/index.ts";
import { EDGES, expectNoAlarm } from "../../support/edges.ts";
import { outcomeOf, repeatedly } from "../../support/errand-runs.ts";
import { checkEdge, EDGE_CHECKS } from "../../../sim/cache/errands/edges/edges.ts";
import { DEFAULT_EDGES, EDGE_NAMES } from "../../../sim/cache/workload/edge-names.ts";
import { problemsOf } from "../../../sim/cache/workload/problems.ts";
import type { Plan } from "../../../sim/contract/plan.ts";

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

describe("the name of a check", () => {
  function planWith(check: string): Plan {
    const plan = repeatedly("edge", 1);
    return {
      ...plan,
      operations: plan.operations.map((each) => ({ ...each, input: { value: "c1:1", check } })),
    };
  }

  test("belongs to one check", () => {
    expect(EDGE_NAMES.toSorted()).toEqual(Object.keys(EDGE_CHECKS).toSorted());
    expect(new Set(Object.values(EDGE_CHECKS)).size).toBe(EDGE_NAMES.length);
  });

  test("chooses the check of an operation, and its violation has it", async () => {
    vi.spyOn(EDGE_CHECKS, "takeovers").mockReturnValue("nobody leads");
    const { violations } = await outcomeOf(planWith("takeovers"), () => ({}));
    expect(JSON.stringify(violations)).toContain("nobody leads (edge check takeovers)");
  });

  test("may be missing: the operation then draws the check that it drew in earlier releases", async () => {
    expect(createHash("sha256").update(DEFAULT_EDGES.join()).digest("hex")).toMatch(/^cf21f7091014262f/);
    vi.spyOn(EDGE_CHECKS, "late-giver").mockReturnValue("too late");
    expect(await checkEdge((count) => count - 1)).toBe("too late (edge check late-giver)");
  });

  test("is refused if no check has it", () => {
    expect(problemsOf(planWith("takeovers").operations)).toEqual([]);
    expect(problemsOf(planWith("takeover").operations)).toMatchObject([
      {
        path: ["input", "check"],
        message: `expected one of the ${EDGE_NAMES.length} names, got "takeover"; did you mean "takeovers"?`,
      },
    ]);
  });
});

import { expect, test } from "vitest";
import { bugs, invariants } from "../../../scenarios/bugs/index.ts";
import type { Bug } from "../../../sim/cache/bugs/bug.ts";
import { judge, planOfBug } from "../../../sim/cache/bugs/hunt.ts";
import { loadedScenario } from "../../support/scenario-files.ts";

test("a cache that misses a loader cycle fails the run instead of exhausting the heap", async () => {
  const bug = bugs.find(({ name }) => name === "every-caller-loads") as Bug;
  const options = { bug, scenario: loadedScenario("api-time"), invariants };
  const { broken } = await judge(planOfBug(options, 1001), bug.planted, options);
  expect(broken).toEqual(["no-unhandled-rejection"]);
});

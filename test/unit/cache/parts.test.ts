import { createControlledClock } from "@phyxius/clock";
import { expect, test } from "vitest";
import { createPick } from "../../../sim/cache/errands/errand.ts";
import { CHECKS } from "../../../sim/cache/errands/parts.ts";

const RUNS = Array.from({ length: 500 }, (_, run) => `c${run % 7}#${run}`);
/** These start whole nodes, which takes longer. */
const WITH_NODES = new Set(["checkSnapshots", "checkTurns", "checkFaultyPolicy"]);

test.each([...new Set(CHECKS)].map((check) => [check.name, check] as const))(
  "%s finds nothing wrong",
  async (name, check) => {
    const runs = WITH_NODES.has(name) ? RUNS.slice(0, 60) : RUNS;
    const clock = createControlledClock();
    const problems = await Promise.all(runs.map(async (id) => check(createPick(id), clock)));
    expect(problems.filter((problem) => problem !== null)).toEqual([]);
  },
);

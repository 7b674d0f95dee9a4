import { createControlledClock } from "@phyxius/clock";
import { expect } from "vitest";
import type { EdgeCheck } from "../../sim/cache/errands/edges/edge-check.ts";
import { EDGE_CHECKS } from "../../sim/cache/errands/edges/edges.ts";
import { createPick } from "../../sim/cache/errands/errand.ts";

/** Each check with its name. */
export const EDGES = Object.entries(EDGE_CHECKS);

/** The first problem that the check reports in so many draws, of those that are wanted. */
export async function firstProblem(check: EdgeCheck, draws: number, wanted = /./): Promise<string | null> {
  for (let draw = 0; draw < draws; draw++) {
    const problem = await check(createPick(`c${draw % 7}#${draw}`), createControlledClock());
    if (problem !== null && wanted.test(problem)) return problem;
  }
  return null;
}

export async function expectNoAlarm(check: EdgeCheck, draws: number): Promise<void> {
  expect(await firstProblem(check, draws)).toBeNull();
}

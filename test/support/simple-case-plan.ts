import { assert } from "vitest";
import type { Plan } from "../../sim/engine/contract/plan.ts";
import type { System } from "../../sim/engine/contract/system.ts";
import { listCases } from "../../sim/engine/plan/draw/simple-cases.ts";
import { preparePlan } from "../../sim/engine/registry/prepare-plan.ts";
import { caseName } from "../../sim/engine/world/faults/simple-case.ts";
import { isTerm } from "../../sim/engine/world/faults/term.ts";
import { loadedScenario } from "./scenario-files.ts";

const scenario = loadedScenario("protocol-cases");

/**
 * Puts the named case into the plan of seed 1, so that its timing does not depend on its place in the list.
 */
export function planOfSimpleCase(system: System, policy: string, name: string, invariants: string[]): Plan {
  const listed = listCases(scenario, system, policy).find((each) => caseName(each) === name);
  assert(listed !== undefined, `no case is called "${name}"`);
  const plan = preparePlan(scenario, { seed: 1, system, policy, invariants });
  return {
    ...plan,
    faults: plan.faults.filter(isTerm).map((fault) => ({ ...fault, case: listed, story: name })),
  };
}

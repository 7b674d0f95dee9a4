import { fileURLToPath } from "node:url";
import { invariants } from "../../scenarios/bugs/index.ts";
import { readScenario } from "../../sim/engine/plan/load/load-file.ts";
import type { Scenario } from "../../sim/engine/plan/scenario/scenario.ts";
import type { Bug } from "../../sim/cache/bugs/bug.ts";
import { namesOf } from "../../sim/engine/registry/registry.ts";

const folder = fileURLToPath(new URL("../../scenarios/", import.meta.url));

/** Loads the scenario that is meant to expose a planted bug. */
export function loadedBugScenario({ scenario, sound }: Bug): Scenario {
  const loaded = readScenario(`${folder}${scenario}.yaml`, namesOf({ systems: [sound], invariants }));
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems));
  return loaded.value;
}

/** One run. Takes a machine file, and a scenario as JSON. Prints how many operations succeeded. */
import { optionsFor, planOf } from "../../sim/registry/registry.ts";
import { loadServices } from "../../sim/registry/services/bind-services.ts";
import type { Scenario } from "../../sim/plan/scenario/scenario.ts";
import { run } from "../../sim/run/run.ts";

const [, , policy = "", scenario = ""] = process.argv;
const registry = { systems: [await loadServices(policy)], invariants: [] };
const plan = planOf(registry, { scenario: JSON.parse(scenario) as Scenario, policy }, 1);
const { statistics, violations } = await run(plan, optionsFor(registry, plan));
if (violations.length > 0) throw new Error(violations[0]?.summary);
console.log(statistics.operations.ok);

/** One calm run of the machine file in the first argument. Prints how many operations succeeded. */
import { optionsFor, planOf } from "../../sim/registry/registry.ts";
import { loadServices } from "../../sim/registry/services/bind-services.ts";
import { readScenario } from "../../sim/plan/load/load-file.ts";
import { run } from "../../sim/run/run.ts";

const [, , policy = ""] = process.argv;
const calm = readScenario("scenarios/calm.yaml");
if (!calm.ok) throw new Error(JSON.stringify(calm.problems));
const registry = { systems: [await loadServices(policy)], invariants: [] };
const plan = planOf(registry, { scenario: calm.value, policy }, 1);
const { statistics, violations } = await run(plan, optionsFor(registry, plan));
if (violations.length > 0) throw new Error(violations[0]?.summary);
console.log(statistics.operations.ok);

import { readFileSync } from "node:fs";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { optionsFor, planOf } from "../../../sim/engine/registry/registry.ts";
import { type Replay, replay } from "../../../sim/engine/trace/replay.ts";
import { scenarioAt } from "../../support/scenario-files.ts";
import type { ServiceFiles } from "../../support/service-files.ts";

const FUNCTIONS: Readonly<Record<string, string>> = {
  "nobody pays twice": "charge",
  "nothing is sold twice": "takeFromStock",
  "each invoice has its own number": "numberInvoice",
  "nobody gets a mail twice": "sendMail",
  "prices are up to date": "findItem",
};

export const SHOP_INVARIANTS = Object.keys(FUNCTIONS);

const linesOf = (name: string): string[] => readFileSync(`examples/shop/${name}.ts`, "utf8").split("\n");

/**
 * Returns a pattern for source locations such as `hasty.ts:18`. It matches the lines that the repair of this
 * invariant's bug changes.
 */
export function repairedLines(invariant: string): RegExp {
  const [hasty, careful] = [linesOf("hasty"), linesOf("careful")];
  const start = hasty.findIndex((line) => line.includes(`function ${FUNCTIONS[invariant]}(`));
  const end = hasty.indexOf("}", start);
  const changed = hasty.flatMap((line, at) =>
    at > start && at < end && !careful.includes(line) ? [at + 1] : [],
  );
  return new RegExp(`hasty\\.ts:(?:${changed.join("|")})(?!\\d)`);
}

/**
 * Finds the first run that shows each bug. Saved plans would not do, because their races disappear whenever a
 * backend's timing changes. The rarest bug shows in about one run of twelve.
 */
export async function runsWithShopBugs(load: ServiceFiles["load"]) {
  const policy = "./examples/shop/shop.sim.ts#hasty";
  const registry = await load(policy);
  const scenario = scenarioAt("examples/shop/bad-night.yaml");
  const runs = new Map<string, { plan: Plan; replayed: Replay }>();
  for (let seed = 1; seed <= 60 && SHOP_INVARIANTS.some((name) => !runs.has(name)); seed++) {
    const plan = planOf(registry, { scenario, policy }, seed);
    const replayed = await replay(plan, optionsFor(registry, plan));
    for (const { invariant } of replayed.outcome.violations)
      if (!runs.has(invariant)) runs.set(invariant, { plan, replayed });
  }
  return runs;
}

import type { Outcome } from "../../engine/run/outcome.ts";
import type { ComparedWorlds } from "../../experiments/report/worlds-table.ts";
import type { RealOutcomes } from "./real-runs.ts";

/** Simulates the plans that have run with processes, and puts the runs of each scenario together. */
export async function compareWorlds(runs: readonly RealOutcomes[]): Promise<ComparedWorlds[]> {
  const rows = new Map<string, { scenario: string; simulated: Outcome[]; real: Outcome[] }>();
  for (const { real, outcomes } of runs) {
    if (outcomes.length === 0) continue;
    const { scenario, policy } = real.plan;
    const name = `${scenario} ${policy}`;
    const row = rows.get(name) ?? { scenario, simulated: [], real: [] };
    rows.set(name, row);
    row.real.push(...outcomes);
    row.simulated.push(await real.simulate());
  }
  return [...rows.values()];
}

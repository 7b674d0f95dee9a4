import { DATA_LOSSES, type System } from "../engine/contract/system.ts";
import { dataLossOf } from "../engine/plan/draw/draw-plan-data-loss.ts";
import type { Scenario } from "../engine/plan/scenario/scenario.ts";
import { type OmittedScenarioParts, leftOutOf } from "../engine/registry/adapted-scenario.ts";
import type { Job } from "../engine/registry/job.ts";
import { findSubject, type Registry } from "../engine/registry/registry.ts";
import { visible } from "../campaign/report/text/visible.ts";
import { shortList } from "../engine/check/wording.ts";

const NAMES_MAX = 4;
const PARTS = [
  "invariants",
  "operations",
  "faults",
  "settings",
] as const satisfies (keyof OmittedScenarioParts)[];

/**
 * Reports the parts of the scenarios that are skipped for a user's system, in at most two lines per system.
 */
export function adaptationRemarks(
  { systems }: Registry,
  jobs: readonly Pick<Job, "scenario" | "policy">[],
): string[] {
  return systems.flatMap((system) => {
    const scenarios = jobs.flatMap(({ scenario, policy }) =>
      findSubject(systems, policy)?.system === system ? [scenario] : [],
    );
    return [...cacheOnlyRemark(system, scenarios), ...dataLossRemark(system, scenarios)].map((line) =>
      visible(line),
    );
  });
}

function cacheOnlyRemark(system: System, scenarios: readonly Scenario[]): string[] {
  const leftOut = scenarios.map((scenario) => leftOutOf(scenario, system));
  const parts = PARTS.flatMap((part) => {
    const names = [...new Set(leftOut.flatMap((each) => each[part]))];
    return names.length === 0 ? [] : [`${part} ${shortList(names, NAMES_MAX)}`];
  });
  return parts.length === 0 ? [] : [`left out, because these apply only to the cache: ${parts.join("; ")}`];
}

/**
 * Warns if a scenario's crashes should lose data, but the system keeps it. Services get no warning, since
 * their disks always survive.
 */
function dataLossRemark({ name, survives, machines }: System, scenarios: readonly Scenario[]): string[] {
  if (survives === undefined || machines !== undefined) return [];
  const losses = DATA_LOSSES.filter((loss) =>
    scenarios.some(
      ({ faults, cluster }) =>
        faults.some((fault) => dataLossOf(fault) === loss) &&
        !cluster.machines.every((machine) => survives(loss, machine)),
    ),
  );
  if (losses.length === 0) return [];
  const listed = losses.map((loss) => `"${loss}"`).join(", ");
  return [`simulated crashes leave synced data intact, since ${name} does not declare survives: [${listed}]`];
}

/** Finds problems in the regions of a scenario whose fields are valid on their own. */
import { LINK_RULES_MAX } from "../../world/network/network-settings.ts";
import { problem } from "../load/load-names.ts";
import type { ContentProblem } from "../load/load-problem.ts";
import { regionNames, roundTripMs } from "./scenario-regions.ts";
import type { Scenario } from "./scenario.ts";

export function checkRegions(scenario: Scenario): ContentProblem[] {
  const message = regionsProblem(scenario);
  return message === null ? [] : [problem(["network", "regions", "roundTrips"], message)];
}

function regionsProblem({ cluster, network: { regions, crossZone, links = [] } }: Scenario): string | null {
  if (regions === undefined) return null;
  const names = regionNames(regions);
  const most = Math.floor(Math.sqrt(LINK_RULES_MAX - links.length));
  if (names.length < 2 || names.length > most) return `expected 2 to ${most} regions, got ${names.length}`;
  for (const from of names) {
    const to = names.find((name) => name !== from && roundTripMs(regions, from, name) === undefined);
    if (to !== undefined) return `no time between "${from}" and "${to}": add it, or check their spelling`;
  }
  if (names.length > cluster.machines.length) {
    return `${names.length} regions need as many machines, got ${cluster.machines.length}: raise cluster.machines`;
  }
  const zones = Object.keys(cluster.zones ?? {});
  if (zones.length !== names.length || !names.every((name) => zones.includes(name))) {
    return `the regions are ${names.join(", ")}, but cluster.zones has ${zones.join(", ")}: use the same names, or take cluster.zones out`;
  }
  return crossZone?.latency === undefined
    ? null
    : "these times replace crossZone.latency: take one of them out";
}

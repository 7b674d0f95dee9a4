import type { LatencyModel } from "../../world/network/latency.ts";
import type { NetworkOptions } from "../../world/network/network-settings.ts";
import { ANYWHERE, type Zones } from "../../world/network/places.ts";
import type { Plan } from "../../contract/plan.ts";
import { checkDistinct, checkKey, checkMachines, checkName, type KnownNames, problem } from "./load-names.ts";
import type { ContentProblem, Path } from "./load-problem.ts";
import { checkThresholds, checkTiming } from "./load-settings-check.ts";

/**
 * Finds problems in the zones and the network of a scenario or a plan whose fields are valid on their own.
 */

export interface ZonedCluster {
  readonly machines: readonly string[];
  readonly zones?: Zones | undefined;
}

function checkZones({ machines, zones }: ZonedCluster): ContentProblem[] {
  if (zones === undefined) return [];
  const path = ["cluster", "zones"];
  const known = new Set(machines);
  const found: ContentProblem[] = [];
  const zoneOf = new Map<string, string>();
  for (const [zone, members] of Object.entries(zones)) {
    if (known.has(zone)) {
      const message = "a machine already has this name: rename the zone";
      found.push({ path: [...path, zone], at: "key", message });
    }
    if (members.length === 0) {
      return [problem(path, `expected at most ${machines.length}, the number of machines`)];
    }
    found.push(...checkDistinct([...path, zone], members));
    for (const [index, machine] of members.entries()) {
      const other = zoneOf.get(machine);
      if (!known.has(machine)) {
        found.push(...checkName([...path, zone, index], "machines", machine, machines));
      } else if (other !== undefined && other !== zone) {
        found.push(problem([...path, zone, index], `"${machine}" is already in ${other}: keep one`));
      }
      zoneOf.set(machine, zone);
    }
  }
  const [first, ...others] = machines.filter((machine) => !zoneOf.has(machine));
  if (first !== undefined) {
    const who = others.length === 0 ? `"${first}" is` : `"${first}" and ${others.length} more are`;
    found.push(problem(path, `${who} in no zone: put every machine in one`));
  }
  return found;
}

/** Checks the name of a machine or a zone, or "*". */
function checkPlace(path: Path, name: string, { machines, zones = {} }: ZonedCluster): ContentProblem[] {
  if (name === ANYWHERE || Object.hasOwn(zones, name)) return [];
  return checkName(path, "machines and zones", name, [...Object.keys(zones), ...machines]);
}

/** Checks an optional name, or list of names, of machines or zones. */
export function checkPlaces(
  path: Path,
  names: string | readonly string[] | undefined,
  cluster: ZonedCluster,
): ContentProblem[] {
  if (names === undefined) return [];
  if (typeof names === "string") return checkPlace(path, names, cluster);
  return names.flatMap((name, index) =>
    checkPlace(names.length === 1 ? path : [...path, index], name, cluster),
  );
}

/** @param checkLatency checks a latency model with the field names of a scenario or of a plan */
function checkNetwork(
  network: Omit<NetworkOptions, "zones">,
  cluster: ZonedCluster,
  checkLatency: CheckLatency,
): ContentProblem[] {
  const { latency, crossZone, links = [] } = network;
  const found = checkLatency(["network", "latency"], latency);
  if (crossZone !== undefined) {
    const path = ["network", "crossZone"];
    if (Object.keys(cluster.zones ?? {}).length < 2) {
      const message = "needs at least two zones: assign machines to zones in cluster.zones";
      found.push({ path, at: "key", message });
    }
    if (crossZone.latency !== undefined) found.push(...checkLatency([...path, "latency"], crossZone.latency));
  }
  for (const [index, { from, to, ...rule }] of links.entries()) {
    const path = ["network", "links", index];
    found.push(...checkPlace([...path, "from"], from, cluster), ...checkPlace([...path, "to"], to, cluster));
    if (rule.latency !== undefined) found.push(...checkLatency([...path, "latency"], rule.latency));
    if (Object.keys(rule).length === 0) {
      found.push(
        problem(path, "changes nothing: expected a setting to override on these links, such as loss"),
      );
    }
  }
  return found;
}

type CheckLatency = (path: Path, model: LatencyModel) => ContentProblem[];

/** Checks the zones, the network and the settings, which scenarios and plans have in common. */
export function checkWorld(
  { cluster, network, timing, thresholds }: Pick<Plan, "cluster" | "network" | "timing" | "thresholds">,
  known: Omit<KnownNames, "systems">,
  checkLatency: CheckLatency,
): ContentProblem[] {
  return [
    ...checkZones(cluster),
    ...checkNetwork(network, cluster, checkLatency),
    ...checkMessageLatencies(network, cluster.machines, known, checkLatency),
    ...checkTiming(timing, known),
    ...checkThresholds(thresholds, known),
  ];
}

/** Finds problems in the latencies that depend on the kind of message or on the operation. */
function checkMessageLatencies(
  { messages = {}, near }: Omit<NetworkOptions, "zones">,
  machines: readonly string[],
  known: Pick<KnownNames, "messages">,
  checkLatency: CheckLatency,
): ContentProblem[] {
  const found = Object.entries(messages).flatMap(([kind, { latency }]): ContentProblem[] => {
    const path = ["network", "messages", kind];
    const unknown = known.messages === undefined ? [] : checkKey(path, "messages", kind, known.messages);
    return unknown.length > 0 ? unknown : checkLatency([...path, "latency"], latency);
  });
  if (near === undefined) return found;
  return [...found, ...checkMachines(["network", "near", "machines"], near.machines, machines)];
}

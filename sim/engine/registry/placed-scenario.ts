/** A scenario speaks of machines that are alike, and says how many there are. Here it happens to those of one system. */
import { withRegionLinks } from "../plan/scenario/scenario-regions.ts";
import type { StopsSpec } from "../world/faults/crash-fields.ts";
import type { System } from "../contract/system.ts";
import type { FaultSpec } from "../plan/scenario/scenario-faults.ts";
import type { Scenario } from "../plan/scenario/scenario.ts";
import { kindOfFault } from "../world/faults/index.ts";
import { without } from "../kernel/collections.ts";

/** How long a program has to end after SIGTERM. */
const GRACE_MS = 2000;

/**
 * The scenario with the machines of a system. Where it names one, the machine at the same place among the others takes the part;
 * machines that have the same name keep theirs.
 */
export function placedScenario(scenario: Scenario, system: Pick<System, "machines" | "survives">): Scenario {
  if (system.machines === undefined) return scenario;
  const { services, outside = [], clients } = system.machines;
  const losesDisks = services.some((machine) => system.survives?.("disk-loss", machine) === true);
  const { cluster, network } = scenario;
  const machines = [...services, ...outside, clients];
  const zones = Object.fromEntries(
    Object.entries(cluster.zones ?? {}).flatMap(([zone, members]) => {
      const own = machines.filter((machine, index) => members.includes(counterpart(machine, index)));
      return own.length === 0 ? [] : [[zone, own]];
    }),
  );

  function counterpart(machine: string, index: number): string {
    const known = cluster.machines;
    return known.includes(machine) ? machine : (known[index % known.length] as string);
  }

  /** The name of a machine or a zone, as it is called here. */
  function placed(name: string): string {
    if (name === "*" || machines.includes(name) || Object.hasOwn(zones, name)) return name;
    const index = cluster.machines.indexOf(name);
    return index < 0 ? "*" : (services[index % services.length] as string);
  }

  function placedFault(spec: FaultSpec & StopsSpec & { readonly grace?: number | undefined }): FaultSpec {
    // The checksum of TCP finds what is damaged, and drops it.
    const kind = spec.kind === "corrupt" ? "loss" : spec.kind;
    const { specShape } = kindOfFault({ kind });
    const { among, from, to } = spec;
    const names = among?.map(placed).filter((name) => name !== "*");
    return {
      ...spec,
      kind,
      ...("among" in specShape && { among: names === undefined || names.length === 0 ? services : names }),
      ...(from !== undefined && { from: placed(from) }),
      ...(to !== undefined && { to: placed(to) }),
      ...(kind === "power-loss" && outside.length > 0 && { spared: outside }),
      // As in a deployment: Docker waits for ten seconds, and a run is short.
      ...("grace" in specShape && { grace: spec.grace ?? GRACE_MS }),
      // Services are killed far more often than their hosts fail, and power cuts have faults of their own.
      ...("stops" in specShape && { stops: spec.stops ?? "process" }),
      // A machine that restarts still has its disk: what a service keeps is its own business.
      ...("disk" in specShape && !losesDisks && { disk: "kept" }),
    };
  }

  const { crossZone, links = [], ...base } = without(withRegionLinks(network), "messages", "near", "corrupt");
  return {
    ...scenario,
    cluster: {
      machines,
      spares: [],
      ...(cluster.zones !== undefined && { zones }),
      replication: 1,
      durability: "journal",
      transport: "connections",
      ttlMode: "absolute",
    },
    network: {
      ...base,
      ...(crossZone !== undefined && { crossZone: without(crossZone, "corrupt") }),
      ...(links.length > 0 && {
        links: links.map((rule) => ({
          ...without(rule, "corrupt"),
          from: placed(rule.from),
          to: placed(rule.to),
        })),
      }),
    },
    // Programs have no crash points in their code, and their cluster has no discovery.
    faults: scenario.faults
      .filter(({ kind }) => kind !== "crash-point" && kindOfFault({ kind }).needsDiscovery !== true)
      .map(placedFault),
    changes: [],
    // One machine at a time may lose its disk, if the system survives that. Otherwise such faults are left out.
    budget: { ...scenario.budget, forgetting: losesDisks ? Math.min(1, scenario.budget.forgetting) : 0 },
  };
}

import { PLACE_FIELDS } from "../../world/faults/fault-places.ts";
import type { Scenario } from "../scenario/scenario.ts";

type Rename = (name: string) => string;

/** As a scenario numbers them that names none itself. */
const NUMBERED = { machines: /^[ns]\d+$/, keys: /^k\d+$/ };

/** Gives numbered names others from the list, each once and as far as it goes. */
function renameOf(names: readonly string[], numbered: RegExp, others: readonly string[]): Rename {
  const found = new Map(
    names.filter((name) => numbered.test(name)).map((name, place) => [name, others[place]]),
  );
  return (name) => found.get(name) ?? name;
}

export function withKeyNames(keys: readonly string[], others: readonly string[]): string[] {
  return keys.map(renameOf(keys, NUMBERED.keys, others));
}

/** The same scenario with other names for its machines, wherever it names one. */
export function withMachineNames(scenario: Scenario, others: readonly string[]): Scenario {
  const { cluster, network, changes, faults } = scenario;
  const rename = renameOf(cluster.machines, NUMBERED.machines, others);
  const renameAll = (names: readonly string[]): string[] => names.map(rename);
  const { zones } = cluster;
  return {
    ...scenario,
    cluster: {
      ...cluster,
      machines: renameAll(cluster.machines),
      spares: renameAll(cluster.spares),
      ...(zones !== undefined && {
        zones: Object.fromEntries(
          Object.entries(zones).map(([zone, machines]) => [zone, renameAll(machines)]),
        ),
      }),
    },
    network: {
      ...network,
      ...(network.links !== undefined && {
        links: network.links.map((link) => ({ ...link, from: rename(link.from), to: rename(link.to) })),
      }),
      ...(network.near !== undefined && {
        near: { ...network.near, machines: renameAll(network.near.machines) },
      }),
    },
    changes: changes.map(({ asks, add, drain, remove, ...change }) => ({
      ...change,
      ...(asks !== undefined && { asks: rename(asks) }),
      ...(add !== undefined && { add: renameAll(add) }),
      ...(drain !== undefined && { drain: renameAll(drain) }),
      ...(remove !== undefined && { remove: renameAll(remove) }),
    })),
    faults: faults.map((fault) => {
      const places = PLACE_FIELDS.flatMap((field) => {
        const place = fault[field];
        return place === undefined
          ? []
          : [[field, typeof place === "string" ? rename(place) : renameAll(place)]];
      });
      return { ...fault, ...Object.fromEntries(places) } as typeof fault;
    }),
  };
}

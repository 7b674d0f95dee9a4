import { lastingMembers, membersAtFirst, movesMachines } from "../../contract/members.ts";
import type { Plan } from "../../contract/plan.ts";
import type { Workload } from "../../contract/workload.ts";
import { ANYWHERE, createPlaces, machinesAt } from "../../world/network/places.ts";
import { clientCounts, sharesOf } from "../scenario/client-places.ts";
import { latenciesFrom, roundTripMs } from "../scenario/scenario-regions.ts";
import type { Scenario } from "../scenario/scenario.ts";

/** Assigns each client to a machine. The places take turns, as do the machines of a place. */
export function placeClients(scenario: Scenario, changes: Plan["changes"], api: Workload): Plan["clients"] {
  const { cluster, workload } = scenario;
  const { clients, clientMachines } = workload;
  const from = sharesOf(workload.from ?? [ANYWHERE]);
  const eligible =
    api.machines ?? (workload.isOnSpares === true ? cluster.machines : membersAtFirst(scenario));
  const machines = movesMachines({ cluster, changes }) ? lastingMembers({ cluster, changes }) : eligible;
  const counts = clientCounts(from, clients);
  return from
    .flatMap(({ place }, index) => {
      const homes = homesAt(scenario, place, machines).slice(0, clientMachines);
      return Array.from({ length: counts[index] ?? 0 }, (_, turn) => ({ turn, homes }));
    })
    .sort((a, b) => a.turn - b.turn)
    .map(({ turn, homes }, index) => ({ id: `c${index + 1}`, ...(homes[turn % homes.length] as Home) }));
}

type Home = Omit<Plan["clients"][number], "id">;

/**
 * The machines that the clients of a place call. For a region without machines, these are those of the
 * nearest zone.
 */
function homesAt({ name, cluster, network }: Scenario, place: string, machines: readonly string[]): Home[] {
  const places = createPlaces(machines, cluster.zones);
  const own = machinesAt(places, [place]);
  if (own.length > 0) return own.map((machine) => ({ machine }));
  const { regions } = network;
  if (regions === undefined || places.knows(place) || cluster.machines.includes(place))
    throw new RangeError(
      `${name}: no machine of workload.from serves clients in "${place}"; name one of ${machines.join(", ")}`,
    );
  const distanceMs = (machine: string): number =>
    roundTripMs(regions, place, places.zoneOf(machine) ?? "") ?? Infinity;
  const nearestMs = Math.min(...machines.map(distanceMs));
  const region = { name: place, latencies: latenciesFrom(regions, place) };
  return machines.flatMap((machine) => (distanceMs(machine) === nearestMs ? { machine, region } : []));
}

/**
 * Resolves names of places. A name stands for a machine, for all machines of a zone, or, if it is "*", for
 * every machine. A zone is a group of machines that may fail or be far away together, such as a room or a
 * data centre.
 */
export interface Places {
  readonly machines: readonly string[];
  /** The machines of each zone, in the order of the cluster. Empty in a cluster without zones. */
  readonly zones: ReadonlyMap<string, readonly string[]>;
  zoneOf(machine: string): string | undefined;
  /** Whether the name stands for the machine, or for a group that contains it. */
  covers(name: string, machine: string): boolean;
  /** Whether any machine or zone has this name. */
  knows(name: string): boolean;
}

export const ANYWHERE = "*";

/** The zones of a plan, each with its machines. */
export type Zones = Readonly<Record<string, readonly string[]>>;

export function createPlaces(machines: readonly string[], zones: Zones = {}): Places {
  const byName = new Map(Object.entries(zones));
  const zoneByMachine = new Map<string, string>();
  for (const [zone, members] of byName) for (const machine of members) zoneByMachine.set(machine, zone);
  return {
    machines,
    zones: byName,
    zoneOf: (machine) => zoneByMachine.get(machine),
    covers: (name, machine) => name === ANYWHERE || name === machine || zoneByMachine.get(machine) === name,
    knows: (name) => name === ANYWHERE || byName.has(name) || machines.includes(name),
  };
}

/** The machines that any of the names stands for. Without names, all machines. */
export function machinesAt(places: Places, names: readonly string[] | undefined): readonly string[] {
  if (names === undefined) return places.machines;
  return places.machines.filter((machine) => names.some((name) => places.covers(name, machine)));
}

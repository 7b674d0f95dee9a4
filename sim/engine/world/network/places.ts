/**
 * Resolves place names. A name refers to a machine, to all machines of a zone, or, if it is "*", to every
 * machine. A zone is a group of machines that may fail or be far away together, such as a rack or a data
 * centre.
 */
export interface Places {
  readonly machines: readonly string[];
  /** The machines of each zone, in the order of the cluster. Empty in a cluster without zones. */
  readonly zones: ReadonlyMap<string, readonly string[]>;
  zoneOf(machine: string): string | undefined;
  /** Whether the name refers to the machine, or to a group that contains it. */
  covers(name: string, machine: string): boolean;
  knows(name: string): boolean;
}

export const ANYWHERE = "*";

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

/** The machines that any of the names refers to, or all machines if `names` is undefined. */
export function machinesAt(places: Places, names: readonly string[] | undefined): readonly string[] {
  if (names === undefined) return places.machines;
  return places.machines.filter((machine) => names.some((name) => places.covers(name, machine)));
}

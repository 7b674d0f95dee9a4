export interface OfIncarnation {
  readonly machine: string;
  readonly incarnation: number;
}

export interface ByIncarnation<Entry> {
  /** All entries, in the order of their first use. */
  readonly all: readonly (OfIncarnation & Entry)[];
  of(machine: string, incarnation: number): Entry;
}

export function byIncarnation<Entry extends object>(create: () => Entry): ByIncarnation<Entry> {
  const all: (OfIncarnation & Entry)[] = [];
  /** Remembers each machine's most recently used entry, so that a lookup need not build a string key. */
  const latest = new Map<string, OfIncarnation & Entry>();
  return {
    all,
    of(machine, incarnation) {
      const last = latest.get(machine);
      if (last?.incarnation === incarnation) return last;
      let entry = all.find((each) => each.machine === machine && each.incarnation === incarnation);
      if (entry === undefined) all.push((entry = { machine, incarnation, ...create() }));
      latest.set(machine, entry);
      return entry;
    },
  };
}

/**
 * Origin queries made by loaders on cache nodes. Such a query outlives the request that started it, but ends
 * if its node crashes.
 */
import { memoized } from "../../engine/kernel/collections.ts";
import type { Origin, Query } from "../../engine/world/origin/origin.ts";
import type { World } from "../../engine/world/world.ts";

export interface NodeLoads {
  load(machine: string, query: Omit<Query, "onEnd">): Promise<void>;
  readonly machineCrashed: (machine: string) => void;
}

export function createNodeLoads(world: World, origin: Origin): NodeLoads {
  /** For each machine, the functions that abandon its open queries. */
  const open = new Map<string, Set<() => void>>();
  return {
    load: (machine, query) =>
      new Promise((resolve, reject) => {
        const own = memoized(open, machine, () => new Set<() => void>());
        const abandon = origin.submit({
          ...query,
          onEnd(failure) {
            if (own.delete(abandon))
              world.machine(machine).enter(() => (failure === null ? resolve() : reject(new Error(failure))));
          },
        });
        own.add(abandon);
      }),
    machineCrashed(machine) {
      for (const abandon of open.get(machine) ?? []) abandon();
      open.get(machine)?.clear();
    },
  };
}

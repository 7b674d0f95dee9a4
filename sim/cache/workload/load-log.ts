import type { Load } from "../../engine/contract/invariant.ts";
import type { PlanOperation } from "../../engine/contract/plan.ts";
import { inputOf } from "./cache-input.ts";
import type { Loader } from "./cache-request.ts";

type OpenLoad = { -readonly [K in keyof Load]: Load[K] };

/** The calls of all loaders of a run. */
export interface LoadLog {
  /** @param onBegan called when the system calls the loader */
  loaderFor(planned: PlanOperation, machine: string, onBegan?: () => void): Loader;
  /** Ends all loads on a machine that has crashed. */
  machineCrashed(machine: string): void;
  loads(): readonly Load[];
}

export function createLoadLog(nowUs: () => number): LoadLog {
  const loads: OpenLoad[] = [];
  const open = new Set<OpenLoad>();
  return {
    loaderFor(planned, machine, onBegan) {
      const { id, key } = planned;
      const { loadMs = 0, waitForOthersMs } = inputOf(planned);
      let load: OpenLoad | null = null;
      return {
        lastsMs: loadMs,
        waitForOthersMs,
        began() {
          if (load !== null) throw new Error(`the loader of ${id} was called twice`);
          load = { operation: id, machine, key, fromUs: nowUs(), untilUs: Number.POSITIVE_INFINITY };
          loads.push(load);
          open.add(load);
          onBegan?.();
        },
        ended() {
          if (load === null || !open.delete(load)) return;
          load.untilUs = nowUs();
        },
      };
    },
    machineCrashed(machine) {
      for (const load of open) {
        if (load.machine !== machine) continue;
        load.untilUs = nowUs();
        open.delete(load);
      }
    },
    loads: () => loads,
  };
}

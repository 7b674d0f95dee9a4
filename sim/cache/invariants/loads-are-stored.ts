import { countingCalls } from "../../engine/check/decisive-reads.ts";
import { firstFaultUs } from "../../engine/run/first-fault.ts";
import { counted } from "../../engine/check/wording.ts";
import type { History, Operation } from "../../engine/contract/history.ts";
import { defineInvariant, firstFew } from "../../engine/check/counterexample.ts";

/** So many loads in vain may be chance: the replicas of a key may just have forgotten that it was deleted. */
const CHANCE_MAX = 2;

/**
 * A value that a loader gave is stored, so that the next caller finds it. If the replicas of a key cannot be reached, the
 * caller gets the value all the same. So a cache that never stores anything looks right to each caller, and every
 * request goes to the source.
 *
 * One violation for a run in which loads ended early before any fault, and not one value was stored.
 */
export const loadsAreStored = defineInvariant({
  name: "loads-are-stored",
  evidence: countingCalls("getOrLoad"),
  dependsOnDelivery: true,
  summary: "Values that loaders return are stored for the next caller.",
  check(run) {
    const loads = run.history.filter(({ kind, result }) => kind === "getOrLoad" && result === "ok");
    if (loads.length <= CHANCE_MAX || loads.some(({ effect }) => effect === "wrote")) return [];
    const faultUs = firstFaultUs(run.plan);
    // One that took most of its time may have given up storing.
    const hadTime = ({ callUs, returnUs, deadlineUs }: Operation): boolean =>
      returnUs < faultUs && 2 * (returnUs - callUs) < deadlineUs - callUs;
    const isInVain = (load: Operation): boolean =>
      load.effect === "loaded" && hadTime(load) && !isOvertaken(load, run.history);
    const inVain = loads.filter(isInVain);
    if (inVain.length <= CHANCE_MAX) return [];
    const summary = `The cache stored none of the ${counted(inVain.length, "value")} that it loaded while nothing was wrong`;
    return [{ summary, ...firstFew(inVain) }];
  },
});

/**
 * Whether somebody else may have changed the key meanwhile. The loaded value is then older, and not stored. Calls only write to
 * keys of their own.
 */
function isOvertaken(load: Operation, history: History): boolean {
  return history.some(
    ({ id, key, kind, callUs, returnUs }) =>
      key === load.key &&
      id !== load.id &&
      kind !== "get" &&
      kind !== "call" &&
      callUs < load.returnUs &&
      returnUs > load.callUs,
  );
}

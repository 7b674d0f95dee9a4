import { countingCalls } from "../../engine/check/decisive-reads.ts";
import { firstFaultUs } from "../../engine/run/first-fault.ts";
import { counted } from "../../engine/check/wording.ts";
import type { History, Operation } from "../../engine/contract/history.ts";
import { defineInvariant, firstFew } from "../../engine/check/counterexample.ts";

/**
 * How many loads may fail to store their value by chance, for example just after the replicas purged the
 * key's tombstone.
 */
const CHANCE_MAX = 2;

/**
 * A loaded value must be stored for the next caller. Callers get the value even if storing fails, so a cache
 * that never stores anything looks correct to each of them while sending every request to the source.
 *
 * Reports a run in which several loads finished promptly before any fault, and no load stored its value.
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
    // Ignore a load that used over half of its deadline, since it may have given up on storing.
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
 * Whether another operation may have changed the key during the load, so that its value is rightly not
 * stored. API calls are excluded because they write only their own keys.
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

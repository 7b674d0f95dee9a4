/** Decides whether to explore a program again after a correction. It counts calls, not time, so that the result is deterministic. */
import type { Boot } from "./boot.ts";
import type { Api } from "./explore-api.ts";

/** Below this total of requests and queries across all boots, exploring takes only seconds and is always repeated. */
const CALLS_MAX = 2000;
/** The exploration limit for a large program that still rejects our login or recording. Any retry may be the one that works. */
const EXPLORATIONS_MAX = 4;

/** @returns a function to call after each exploration, which returns whether another one is worthwhile */
export function createExploringBudget(): (booted: Boot<Api>, hasNewVariables: boolean) => boolean {
  let [callCount, explorationCount] = [0, 0];
  return ({ record, result }, hasNewVariables) => {
    callCount += record.calls?.length ?? 0;
    explorationCount++;
    if (result === undefined || callCount <= CALLS_MAX) return true;
    const { login, recorded, refusals, count } = result;
    const isStuck = login?.problem !== undefined || (recorded !== undefined && 2 * refusals.length > count);
    // Replaying a recording is quick, and a newly added machine may be all that it needs to succeed.
    const mayHelp = hasNewVariables || (isStuck && recorded !== undefined);
    return mayHelp && explorationCount < (isStuck ? EXPLORATIONS_MAX : 2);
  };
}

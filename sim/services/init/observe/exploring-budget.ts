/** Decides whether a program is explored again after a correction. It counts calls, so that each computer writes the same file. */
import type { Boot } from "./boot.ts";
import type { Api } from "./explore-api.ts";

/** Requests and queries, in all boots together. Below this, exploring takes seconds. */
const CALLS_MAX = 2000;
/** Of a larger program. Each may be the one that gets past its login. */
const EXPLORATIONS_MAX = 4;

/** @returns a function that hears of each exploration, and says whether another is worth its time */
export function createExploringBudget(): (booted: Boot<Api>, hasNewVariables: boolean) => boolean {
  let [callCount, explorationCount] = [0, 0];
  return ({ record, result }, hasNewVariables) => {
    callCount += record.calls?.length ?? 0;
    explorationCount++;
    if (result === undefined || callCount <= CALLS_MAX) return true;
    const { login, recorded, refusals, count } = result;
    const isStuck = login?.problem !== undefined || (recorded !== undefined && 2 * refusals.length > count);
    // A recording is short, and a new machine may be all that it lacks.
    const mayHelp = hasNewVariables || (isStuck && recorded !== undefined);
    return mayHelp && explorationCount < (isStuck ? EXPLORATIONS_MAX : 2);
  };
}

/**
 * Decides whether to call all routes again after a setting was corrected. It counts calls, not time, to stay
 * deterministic.
 */
import type { Boot } from "./boot.ts";
import type { Api } from "./explore-api.ts";

/**
 * If all boots together made fewer requests and queries than this, the routes are called again after every
 * correction.
 */
const CALLS_MAX = 2000;
/**
 * The most times that all routes of a large program are called while it still rejects our login or recorded
 * requests.
 */
const EXPLORATIONS_MAX = 4;

/**
 * Returns a function that is called after each boot, and decides whether calling all routes again is worth
 * the time.
 */
export function createExploringBudget(): (booted: Boot<Api>, hasNewVariables: boolean) => boolean {
  let [callCount, explorationCount] = [0, 0];
  return ({ record, result }, hasNewVariables) => {
    callCount += record.calls?.length ?? 0;
    explorationCount++;
    if (result === undefined || callCount <= CALLS_MAX) return true;
    const { login, recorded, refusals, count } = result;
    const isStuck = login?.problem !== undefined || (recorded !== undefined && 2 * refusals.length > count);
    // Another attempt may help if there are new variables, or if a recording failed: a newly added machine
    // may fix that.
    const mayHelp = hasNewVariables || (isStuck && recorded !== undefined);
    return mayHelp && explorationCount < (isStuck ? EXPLORATIONS_MAX : 2);
  };
}

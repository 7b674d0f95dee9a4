/**
 * Confirms a suspected race on a freshly started system, because rolling back stored state does not reset
 * memory.
 */
import { inSequence, statusesOf, tablesIn, type Observation, type Order } from "../observation.ts";
import { textOf } from "../outcome.ts";
import type { TrialContext } from "../trial-context.ts";
import type { PairJudge } from "./pair-judge.ts";
import { isSound, isTimed, type PairRuns, reordered } from "./pair-runs.ts";
import { LONG_SETTLE_MS, type Suspect } from "./verdict.ts";

export const NOT_REPEATED = "not repeated";

const settleMsOf = ({ pair }: PairRuns): number => Math.max(LONG_SETTLE_MS, pair.settleMs);

/** Runs an order on a fresh system, with the long wait and with source lines recorded. */
export function runFromBoot({ runner }: TrialContext, runs: PairRuns, order: Order): Promise<Observation> {
  runner.requireFresh();
  return runs.observe(order, { settleMs: settleMsOf(runs), hasSources: true });
}

/** Summarizes a run by its statuses and by the rows added to and removed from each table. */
const shapeOf = (seen: Observation): string =>
  JSON.stringify([statusesOf(seen), seen.effects.map(({ table, count }) => `${table} ${count}`).sort()]);

/**
 * Rechecks a suspected race against sequential runs that wait equally long. The system is restarted for those
 * only if their results look wrong.
 * @param fromBoot the same order as `nominated`, run on a freshly started system
 */
export async function confirm(
  { runner, variation }: TrialContext,
  runs: PairRuns,
  judge: PairJudge,
  nominated: Observation,
  fromBoot: Observation,
): Promise<Suspect | null | typeof NOT_REPEATED> {
  if (!fromBoot.isAsOrdered) return NOT_REPEATED;
  const { order } = nominated;
  // Compare only the pair's own tables, since periodic jobs write to others during the long wait.
  const tables = tablesIn([nominated, ...runs.sequences.values()]);
  const ofPair = (seen: Observation): Observation => ({
    ...seen,
    effects: seen.effects.filter(({ table }) => tables.has(table)),
  });
  const race = ofPair(fromBoot);

  async function long(requests: readonly number[], isFresh: boolean): Promise<Observation> {
    if (isFresh) runner.requireFresh();
    const timing = { settleMs: settleMsOf(runs), warmsUp: isTimed(order) };
    return ofPair(await runs.observe(inSequence(...requests), timing));
  }

  /** Whether two runs have the same statuses, stored rows and read responses. */
  function areAlike(a: Observation, b: Observation): boolean {
    const [first, second] = [a, b].map((seen) => {
      const { state, reads } = variation.outcomeOf(seen);
      return [shapeOf(seen), state, ...reads.map(textOf)].join();
    });
    return first === second;
  }

  const sharesStart = runs.pair.restarts !== true && areAlike(race, nominated);
  const sequences = new Map(runs.sequences);
  const needed = order.kind === "overlap" ? ["0,1", "1,0"] : order.kind === "delay" ? ["0"] : [];
  for (const name of needed) {
    const requests = name.split(",").map(Number);
    if (name === "1,0" && runs.isSymmetric) {
      sequences.set(name, reordered(sequences.get("0,1") as Observation, requests));
      continue;
    }
    const short = await runs.sequence(...requests);
    let control = await long(requests, !sharesStart);
    if (sharesStart && !areAlike(control, short)) control = await long(requests, true);
    if (!isSound(control)) return NOT_REPEATED;
    // Background work may add random values, so run again to learn which fields vary.
    if (requests[0] === 0 && !areAlike(control, short)) variation.learn(control, await long(requests, true));
    sequences.set(name, control);
  }
  return judge.judgeFully(race, sequences);
}

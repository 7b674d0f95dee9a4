/**
 * Finds the fields in which a service records how long a request took. A race pauses a request, so such a
 * field differs from every sequential order, although nothing is wrong. The experiment is to pause for
 * longer, and see which numbers grow with it.
 */
import { answersOf, type Observation, type Order } from "../observation.ts";
import { leavesOf, partsOf } from "../outcome.ts";

const EXTRA_PAUSE_MS = 50;
/** The units in which a duration may be stored: seconds, milliseconds, microseconds and nanoseconds. */
const UNITS_MS = [1000, 1, 1e-3, 1e-6];

/** Returns the same interleaving with a longer pause, or null if it pauses no request. */
export function withLongerPause(order: Order): Order | null {
  if ((order.kind !== "overlap" && order.kind !== "delay") || typeof order.at === "number") return null;
  return { ...order, at: { ...order.at, holdMs: order.at.holdMs + EXTRA_PAUSE_MS } };
}

/** Maps the path of each numeric field, in the written rows and in the reads, to its largest value. */
function largestNumbers(seen: Observation): Map<string, number> {
  const written = { ...seen, effects: seen.effects.filter(({ count }) => count > 0) };
  const numbers = partsOf(written)
    .flatMap(([value, root]) => leavesOf(value, root))
    .filter(([, value]) => /^\d+(?:\.\d+)?$/.test(String(value)));
  const largest = new Map<string, number>();
  for (const [path, value] of numbers) largest.set(path, Math.max(largest.get(path) ?? 0, Number(value)));
  return largest;
}

/**
 * Returns the paths of the fields that grew by the extra pause, and that do not exceed the time which the
 * requests took.
 * @param longer a run of `withLongerPause(race.order)`
 */
export function durationsIn(race: Observation, longer: Observation): string[] {
  const before = largestNumbers(race);
  const longestMs = Math.max(...answersOf(longer).map(({ tookMs }) => tookMs));
  return [...largestNumbers(longer)].flatMap(([path, value]) => {
    const growth = value - (before.get(path) ?? value);
    const followsPause = (unitMs: number): boolean =>
      Math.abs(growth * unitMs - EXTRA_PAUSE_MS) <= EXTRA_PAUSE_MS / 5 && value * unitMs <= longestMs + 1;
    return UNITS_MS.some(followsPause) ? path : [];
  });
}

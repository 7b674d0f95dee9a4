/**
 * Records on which routes or seeds a failure occurs, and how large it is. A job's results otherwise keep only
 * one example of each failure, which shows neither.
 */
import type { Violation } from "../../engine/contract/invariant.ts";
import { compareTexts, groupBy } from "../../engine/kernel/collections.ts";

/**
 * A request route on which a failure was found. `seed` and `suspect` identify the plan that reproduces the
 * failure on that route.
 */
export interface AffectedRoute extends Pick<Violation, "suspect" | "damage" | "impact"> {
  /** A request, a pair such as `POST /fees + POST /withdrawals`, or a job. */
  readonly route: string;
  readonly seed: number;
}

/** The extent of a failure. Reports from earlier versions have none of these fields. */
export interface FailureExtent {
  /** For systematic tests of a service's requests: one entry for each route and kind of damage, sorted. */
  readonly routes?: readonly AffectedRoute[] | undefined;
  /**
   * For seeded runs: how many violated the invariant at least 1, 2, 4, 8, ... times. Most checks report each
   * key once.
   */
  readonly sizeCounts?: readonly number[] | undefined;
  /** For seeded runs: the lowest failing seeds, in ascending order. */
  readonly seeds?: readonly number[] | undefined;
}

const SEEDS_KEPT = 200;

/** @param violations all violations of the example's run */
export function extentOf(seed: number, example: Violation, violations: readonly Violation[]): FailureExtent {
  const { route, suspect, damage, impact } = example;
  if (route !== undefined)
    return {
      routes: [
        { route, seed, ...(suspect && { suspect }), ...(damage && { damage }), ...(impact && { impact }) },
      ],
    };
  const size = violations.filter(({ invariant }) => invariant === example.invariant).length;
  return { sizeCounts: Array.from({ length: 32 - Math.clz32(size) }, () => 1), seeds: [seed] };
}

export function mergeExtents(a: FailureExtent, b: FailureExtent): FailureExtent {
  if (a.routes ?? b.routes) {
    const all = [...(a.routes ?? []), ...(b.routes ?? [])].sort((x, y) => x.seed - y.seed);
    const groups = groupBy(all, ({ route, damage, impact }) => [route, damage, impact].join("\n"));
    return { routes: [...groups].sort(([x], [y]) => compareTexts(x, y)).map(([, [first]]) => first) };
  }
  const [ones, others] = [a.sizeCounts ?? [], b.sizeCounts ?? []];
  const length = Math.max(ones.length, others.length);
  if (length === 0) return {};
  return {
    sizeCounts: Array.from({ length }, (_, at) => (ones[at] ?? 0) + (others[at] ?? 0)),
    seeds: [...(a.seeds ?? []), ...(b.seeds ?? [])].sort((x, y) => x - y).slice(0, SEEDS_KEPT),
  };
}

export function routeNames(failures: readonly FailureExtent[]): string[] {
  return [...new Set(failures.flatMap(({ routes = [] }) => routes.map(({ route }) => route)))].sort();
}

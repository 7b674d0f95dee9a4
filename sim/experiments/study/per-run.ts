/** A bound on a worst case, such as the failover gap, must hold in every run. A mean would let good runs pay for bad ones. */
import { type Bound, meets } from "../../engine/check/measures/bounds.ts";
import { estimate, type Figure, type Measure } from "../../engine/check/measures/measure.ts";
import { isEndless, type PerRun } from "./statistics.ts";

/**
 * Undefined if the measure pools the operations of all runs, or if no run has a value.
 *
 * @param figures of consecutive seeds
 */
export function perRunOf(
  measure: Measure,
  figures: readonly Figure[],
  { bounds, firstSeed }: { readonly bounds: readonly Bound[]; readonly firstSeed: number },
): PerRun | undefined {
  if (measure.isOfRun !== true) return undefined;
  const runs = figures.flatMap((figure, index) => {
    const value = isEndless(figure) ? Infinity : estimate(measure, [figure]);
    return value === null ? [] : { seed: firstSeed + index, value };
  });
  if (runs.length === 0) return undefined;
  const worst = runs.reduce((highest, run) => (run.value > highest.value ? run : highest));
  return {
    runCount: runs.length,
    worst: worst.value === Infinity ? { ...worst, value: null } : worst,
    failedCounts: Object.fromEntries(
      bounds
        .filter((bound) => bound.measure === measure.name)
        .map((bound) => [bound.text, runs.filter(({ value }) => !meets(bound, value)).length]),
    ),
  };
}

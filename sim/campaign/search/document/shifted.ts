import { typicalAmount } from "../amounts.ts";
import type { CampaignDocument, DocumentRow } from "./document.ts";
import { pairRows, type RowPair } from "./paired-rows.ts";
import { memoized } from "../../../engine/kernel/collections.ts";

/** A per-run quantity that differs significantly from an earlier report. */
export interface Shift {
  readonly policy: string;
  /** The quantity's name in `AmountTally`, such as "message/store" or "total/bytes sent". */
  readonly name: string;
  /** The scenario in which the difference is most significant. */
  readonly scenario: string;
  /** The quantity in a typical run of that scenario, before and now. */
  readonly before: number;
  readonly now: number;
  /** The significance of the difference, in standard deviations. */
  readonly deviations: number;
}

/**
 * The significance threshold, in standard deviations. It is high because a report has thousands of
 * quantities, and most code changes perturb many runs.
 */
const DEVIATIONS_MIN = 6;

type Measured = Pick<CampaignDocument, "rows"> & {
  readonly campaign: Pick<CampaignDocument["campaign"], "seeds">;
};

/**
 * Lists the quantities that changed, most significant first. `silencedIn` handles those that no longer occur
 * at all.
 */
export function shiftsIn(document: Measured, baseline: Measured): readonly Shift[] {
  const [now, before] = [document.campaign.seeds, baseline.campaign.seeds];
  const haveSameSeeds = now.first === before.first && now.last === before.last;
  return [...pairRows(document, baseline)]
    .flatMap(([subject, pairs]) => shiftsUnder(subject, pairs, haveSameSeeds))
    .sort((a, b) => b.deviations - a.deviations);
}

function shiftsUnder(subject: string, pairs: readonly RowPair[], haveSameSeeds: boolean): Shift[] {
  const all = new Map<string, { differences: Difference[]; isPresent: boolean }>();
  for (const [now, before] of pairs) {
    // Reports from earlier versions have no amounts.
    if (now.tally.amounts.length === 0 || before.tally.amounts.length === 0) continue;
    const [present, former] = [amountsOf(now), amountsOf(before)];
    for (const name of new Set([...present.keys(), ...former.keys()])) {
      const entry = memoized(all, name, () => ({ differences: [], isPresent: false }));
      entry.isPresent ||= present.has(name);
      entry.differences.push(
        differenceOf(now.scenario, present.get(name) ?? NONE(now), former.get(name) ?? NONE(before)),
      );
    }
  }
  return [...all].flatMap(([name, { differences, isPresent }]) => {
    const clearest = differences.reduce((a, b) => (distance(b) > distance(a) ? b : a));
    // Pool the scenarios only if both reports used the same seeds. A seed makes similar draws in every
    // scenario, so with different seeds the noise would be correlated.
    const deviations = Math.max(distance(clearest), haveSameSeeds ? distance(together(differences)) : 0);
    if (!isPresent || deviations < DEVIATIONS_MIN) return [];
    const { scenario, before, now } = clearest;
    return [
      { policy: subject, name, scenario, before: typicalAmount(before), now: typicalAmount(now), deviations },
    ];
  });
}

interface SampleMoments {
  readonly runs: number;
  readonly mean: number;
  /** The sum of the squared distances from the mean. */
  readonly spread: number;
}

const NONE = ({ tally }: DocumentRow): SampleMoments => ({ runs: tally.seedCount, mean: 0, spread: 0 });

function amountsOf({ tally: { amounts, seedCount: runs } }: DocumentRow): ReadonlyMap<string, SampleMoments> {
  return new Map(
    amounts.map(([name, sum, squares]) => [
      name,
      { runs, mean: sum / runs, spread: Math.max(0, squares - (sum * sum) / runs) },
    ]),
  );
}

/** The difference between a quantity's means in two reports, in units of histogram buckets. */
interface Difference {
  readonly scenario: string;
  readonly before: number;
  readonly now: number;
  readonly difference: number;
  readonly variance: number;
  /** Degrees of freedom: how well the variance is known. */
  readonly freedom: number;
  readonly weight: number;
}

function differenceOf(scenario: string, now: SampleMoments, before: SampleMoments): Difference {
  const freedom = now.runs + before.runs - 1;
  // Add 1 to the sum of squares, because a few identical runs do not prove that there is no variance.
  const spread = (now.spread + before.spread + 1) / freedom;
  return {
    scenario,
    before: before.mean,
    now: now.mean,
    difference: now.mean - before.mean,
    variance: spread * (1 / now.runs + 1 / before.runs),
    freedom,
    weight: (now.runs * before.runs) / (now.runs + before.runs),
  };
}

/**
 * The weighted mean of the differences. Many small differences in the same direction can be significant
 * together.
 */
function together(
  differences: readonly Difference[],
): Pick<Difference, "difference" | "variance" | "freedom"> {
  let [weights, difference, variance, freedom] = [0, 0, 0, 0];
  for (const each of differences) {
    weights += each.weight;
    difference += each.weight * each.difference;
    variance += each.weight * each.weight * each.variance;
    freedom += each.freedom;
  }
  return { difference: difference / weights, variance: variance / (weights * weights), freedom };
}

/** Converts Student's t to the equally unlikely standard normal deviate (Wallace 1959). */
function distance({
  difference,
  variance,
  freedom,
}: Pick<Difference, "difference" | "variance" | "freedom">) {
  const t2 = (difference * difference) / variance;
  return ((8 * freedom + 1) / (8 * freedom + 3)) * Math.sqrt(freedom * Math.log(1 + t2 / freedom));
}

import type { CampaignDocument, DocumentRow } from "./document.ts";
import { pairRows, type RowPair } from "./paired-rows.ts";

/** A behaviour that occurred under a policy in an earlier report's runs, and in none of the current runs. */
export interface Silenced {
  readonly policy: string;
  /** The feature's name in `Behaviour`, such as "probe/hint-sent". */
  readonly feature: string;
  /** The number of runs in the earlier report that showed the feature. */
  readonly runs: number;
}

/**
 * The kinds of coverage feature that the system itself produces, as opposed to those that the plan dictates,
 * such as faults.
 */
const KINDS = /^(?:answered|message|probe|state)\//;

/**
 * A missing feature is reported only if the probability of missing it by chance, at its earlier frequency, is
 * below this.
 */
const PROBABILITY_MAX = 1e-6;

/**
 * Finds behaviours that no longer occur. A change can disable a mechanism without violating any guarantee: if
 * background repair stops, for example, read repair may hide that.
 */
export function silencedIn(
  document: Pick<CampaignDocument, "rows">,
  baseline: Pick<CampaignDocument, "rows">,
): readonly Silenced[] {
  return [...pairRows(document, baseline)].flatMap(([subject, pairs]) => silencedUnder(subject, pairs));
}

function silencedUnder(subject: string, pairs: readonly RowPair[]): Silenced[] {
  const present = new Set(pairs.flatMap(([now]) => featuresOf(now).map(([feature]) => feature)));
  const runs = new Map<string, number>();
  const probabilities = new Map<string, number>();
  for (const [now, before] of pairs) {
    for (const [feature, count] of featuresOf(before)) {
      if (present.has(feature) || !KINDS.test(feature)) continue;
      // Add one to the run count, because a few runs do not prove that something always happens.
      const rate = count / (before.tally.seedCount + 1);
      runs.set(feature, (runs.get(feature) ?? 0) + count);
      probabilities.set(feature, (probabilities.get(feature) ?? 1) * Math.pow(1 - rate, now.tally.seedCount));
    }
  }
  return [...runs]
    .filter(([feature]) => (probabilities.get(feature) ?? 1) < PROBABILITY_MAX)
    .map(([feature, count]) => ({ policy: subject, feature, runs: count }));
}

const featuresOf = ({ tally }: DocumentRow): DocumentRow["tally"]["behaviour"]["features"] =>
  tally.behaviour.features;

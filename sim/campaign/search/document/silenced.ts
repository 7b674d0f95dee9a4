import type { CampaignDocument, DocumentRow } from "./document.ts";
import { pairRows, type RowPair } from "./paired-rows.ts";

/** Something that happened under a subject in the runs of an earlier report, and in none of the present ones. */
export interface Silenced {
  readonly policy: string;
  /** As in `Behaviour`: "probe/hint-sent". */
  readonly feature: string;
  /** How many runs of the earlier report had it. */
  readonly runs: number;
}

/** What the system does by itself. Faults and detours come from the plan. */
const KINDS = /^(?:answered|message|probe|state)\//;

/** How likely it may be that something that is as frequent as before is missing by chance. */
const PROBABILITY_MAX = 1e-6;

/**
 * What no longer happens. A change may have switched off a mechanism without breaking any promise: replicas that are no
 * longer repaired in the background, say, may still be repaired by reads.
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
      // One more, since a few runs do not show that something always happens.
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

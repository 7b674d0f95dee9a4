import type { Job } from "../../engine/registry/job.ts";
import { type Difference, DIFFERENCE_KINDS, type DifferenceKind } from "./difference.ts";

/** A seed that ran with two builds. */
export interface Compared<J extends Job> {
  readonly job: J;
  readonly seed: number;
  readonly difference: Difference | null;
}

/** A scenario under a policy with all its seeds. */
export interface ComparedRow<J extends Job> {
  readonly job: J;
  readonly seedCount: number;
  /** How many seeds differ, by kind. */
  readonly counts: Readonly<Record<DifferenceKind, number>>;
  /** The first seed with the kind of difference that is the easiest to notice. */
  readonly first: { readonly seed: number; readonly difference: Difference } | null;
}

/** One row for each job that has run. */
export function tallyDifferences<J extends Job>(
  jobs: readonly J[],
  compared: readonly Compared<J>[],
): ComparedRow<J>[] {
  return jobs.flatMap((job) => {
    const own = compared.filter((each) => each.job === job).toSorted((a, b) => a.seed - b.seed);
    if (own.length === 0) return [];
    const counts = { checks: 0, answers: 0, times: 0, inside: 0 };
    for (const { difference } of own) if (difference !== null) counts[difference.kind]++;
    const kind = DIFFERENCE_KINDS.find((each) => counts[each] > 0);
    const found = own.find(({ difference }) => difference !== null && difference.kind === kind);
    const first =
      found === undefined || found.difference === null
        ? null
        : { seed: found.seed, difference: found.difference };
    return [{ job, seedCount: own.length, counts, first }];
  });
}

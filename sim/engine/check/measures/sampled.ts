/** Adjusts measures for runs that simulate only a sample of their keys. */
import { memoized } from "../../kernel/collections.ts";
import { type Figure, type Measure, ratio, samples, value } from "./measure.ts";

/**
 * Applies each measure's `sampling`. Measures without it depend on extremes, on races for hot keys, on
 * messages that delay each other, or on background work that does not shrink with the sample.
 */
export function withSampling(measures: readonly Measure[]): Measure[] {
  // Memoizes the wrappers, so that measures that share a `figure` function still share one, and it is
  // computed once per run.
  const blanked = new Map<Measure["figure"], Measure["figure"]>();
  return measures.map((measure): Measure => {
    const { sampling, figure, isEndless } = measure;
    if (sampling === "same") return measure;
    if (sampling === "scaled")
      return {
        ...measure,
        figure: (outcome) => scaled(figure(outcome), outcome.record.plan.sampling?.factor ?? 1),
      };
    return {
      ...measure,
      figure: memoized(
        blanked,
        figure,
        () => (outcome) =>
          outcome.record.plan.sampling === undefined ? figure(outcome) : emptied(figure(outcome)),
      ),
      ...(isEndless !== undefined && {
        isEndless: (outcome) => outcome.record.plan.sampling === undefined && isEndless(outcome),
      }),
    };
  });
}

function scaled(figure: Figure, factor: number): Figure {
  return figure.kind === "ratio" ? { ...figure, part: figure.part * factor } : figure;
}

function emptied({ kind }: Figure): Figure {
  return kind === "ratio" ? ratio(0, 0) : kind === "samples" ? samples([]) : value(null);
}

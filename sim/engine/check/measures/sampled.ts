/** What measures say about a run that simulated only a sample of its keys. */
import { memoized } from "../../kernel/collections.ts";
import { type Figure, type Measure, ratio, samples, value } from "./measure.ts";

/** Each sampled request has the same weight, so these need no correction. The origin records real numbers itself. */
const UNCHANGED: ReadonlySet<string> = new Set([
  ...["", "read-", "write-", "fault-", "majority-", "minority-"].map((kind) => `${kind}availability`),
  "hit-ratio",
  "origin-load",
  "time-to-recover",
]);
const SCALED: ReadonlySet<string> = new Set(["goodput", "throughput"]);

/**
 * Makes the measures above give real numbers for a sampled run. All others give no evidence, because they depend on extremes, on
 * races for hot keys, on messages that delay each other, or on background work that does not shrink with the sample.
 */
export function withSampling(measures: readonly Measure[]): Measure[] {
  // Measures that share a figure function must keep sharing one, so that it is computed once for a run.
  const blanked = new Map<Measure["figure"], Measure["figure"]>();
  return measures.map((measure): Measure => {
    const { name, figure, isEndless } = measure;
    if (UNCHANGED.has(name)) return measure;
    if (SCALED.has(name))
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

import type { Outcome } from "../../run/outcome.ts";

/**
 * What one run says about one quantity, kept in a form that can be put together with other runs: the share of all
 * operations is not the mean of the shares of runs, and a quantile of all latencies is no mean of quantiles.
 */
export type Figure =
  /** So much of so much: `part` of `whole`. Runs together: the sums. */
  | { readonly kind: "ratio"; readonly part: number; readonly whole: number }
  /** Single values of equal weight, rising; `Infinity` for a failed operation. Runs together: all of them, of which quantiles are taken. */
  | {
      readonly kind: "samples";
      readonly values: readonly number[];
      /** Only in the histograms of studies: how many samples each value stands for. */
      readonly counts?: readonly number[];
    }
  /**
   * One value, or null when the run says nothing of it. Runs together: the mean of those that do. Studies set
   * `isEndless` if there is no value because what is measured never ended.
   */
  | { readonly kind: "value"; readonly value: number | null; readonly isEndless?: true };

export function ratio(part: number, whole: number): Figure {
  return { kind: "ratio", part, whole };
}

export function samples(values: readonly number[]): Figure {
  return { kind: "samples", values: values.toSorted((a, b) => a - b) };
}

export function value(each: number | null): Figure {
  return { kind: "value", value: each };
}

export type Unit =
  | "ms"
  | "share"
  | "per thousand"
  | "versions"
  | "messages"
  | "bytes"
  | "records"
  | "times"
  | "ops/s"
  | "messages/s"
  | "bytes/s"
  | "syncs";

/** Something that policies can be compared by: which figure of a run, and what of it. */
export interface Measure {
  readonly name: string;
  /** One line, for lists and legends. */
  readonly summary: string;
  readonly unit: Unit;
  /** Which way is better. */
  readonly better: "less" | "more";
  /** Pure. Measures of the same figure share the function, so that it is asked once a run. */
  readonly figure: (outcome: Outcome) => Figure;
  /** Of samples: which quantile, in [0, 1]. */
  readonly quantile?: number;
  /** True when each run has a value of its own, so that a bound must hold in every run. */
  readonly isOfRun?: true;
  /** What a scenario must have for runs to say anything of it. */
  readonly needs?: readonly Need[];
  /** @deprecated No measure sets this: without evidence, no bound is met. */
  readonly isBestUnmeasured?: true;
  /** The further run that the figure needs: see `withCompanionRuns`. */
  readonly companion?: "probed-writes" | "idle" | "control" | "control-with-origin";
  /** Whether a run has no value because what is measured never came to its end. */
  readonly isEndless?: (outcome: Outcome) => boolean;
}

export type Need =
  "operations" | "faults" | "triggers" | "crashes" | "partitions" | "reads" | "writes" | "cpu" | "origin";

/** What a measure of one or several runs together is, in the unit of the measure; null when they say nothing of it. */
export function estimate({ quantile = 0.5, unit }: Measure, figures: readonly Figure[]): number | null {
  const scale = unit === "per thousand" ? 1000 : 1;
  let part = 0;
  let whole = 0;
  for (const figure of figures) {
    if (figure.kind === "ratio") {
      part += figure.part;
      whole += figure.whole;
    } else if (figure.kind === "value" && figure.value !== null) {
      part += figure.value;
      whole++;
    }
  }
  return quantilesOf(figures, [quantile])[0] ?? (whole === 0 ? null : (part / whole) * scale);
}

export function sampleCount(figure: Figure): number {
  if (figure.kind !== "samples") return 0;
  return figure.counts?.reduce((sum, count) => sum + count, 0) ?? figure.values.length;
}

/** The samples of all figures, rising, each with the index of its figure. */
export function pooledSamples(figures: readonly Figure[]): { value: number; count: number; run: number }[] {
  return figures
    .flatMap((figure, run) =>
      figure.kind === "samples"
        ? figure.values.map((each, index) => ({ value: each, count: figure.counts?.[index] ?? 1, run }))
        : [],
    )
    .sort((a, b) => a.value - b.value);
}

/** Quantiles of the samples of all figures together, as `quantileOf` defines them. */
export function quantilesOf(figures: readonly Figure[], quantiles: readonly number[]): (number | null)[] {
  const [first] = figures;
  if (figures.length === 1 && first?.kind === "samples" && first.counts === undefined)
    return quantiles.map((quantile) => quantileOf(first.values, quantile));
  const all = pooledSamples(figures);
  const total = all.reduce((sum, { count }) => sum + count, 0);
  return quantiles.map((quantile) => {
    let left = rankOf(quantile, total);
    return all.find(({ count }) => (left -= count) <= 0)?.value ?? null;
  });
}

/** Counted from 1. */
export function rankOf(quantile: number, count: number): number {
  return Math.min(count, Math.max(1, Math.ceil(quantile * count - 1e-9)));
}

/**
 * The smallest of the values that at least the share `quantile` of them does not exceed: an observed value, never
 * one in between. Null when there is none.
 *
 * @param sorted rising
 */
export function quantileOf(sorted: readonly number[], quantile: number): number | null {
  return sorted[rankOf(quantile, sorted.length) - 1] ?? null;
}

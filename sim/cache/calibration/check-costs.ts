/**
 * Compares predicted throughput with that of real servers, under conditions other than those used to measure
 * the costs.
 */
import { groupBy, quantile, sumOf } from "../../engine/kernel/collections.ts";
import { type ClusterShape, type CalibrationEnvironment, withClusters } from "./real-cluster.ts";
import { type Load, RealLoad, warmUp } from "./real-load.ts";

export type Condition = ClusterShape & Load;

/**
 * The test conditions. Their client counts, value sizes and read shares all differ from the loads in
 * `measure-costs.ts`.
 */
export const CONDITIONS: readonly Condition[] = [
  { nodes: 3, hasJournal: false, clients: 6, readShare: 0.3, valueBytes: 200 },
  { nodes: 3, hasJournal: false, clients: 30, readShare: 0.9, valueBytes: 20 },
  { nodes: 3, hasJournal: false, clients: 120, readShare: 0.1, valueBytes: 200 },
  { nodes: 3, hasJournal: false, clients: 36, readShare: 0.7, valueBytes: 2000 },
  { nodes: 5, hasJournal: false, clients: 40, readShare: 0.4, valueBytes: 200 },
  { nodes: 3, hasJournal: true, clients: 24, readShare: 0.2, valueBytes: 200 },
];

/**
 * Measured operations per second. `real` is the median of the rounds, and `low` and `high` are the quartiles.
 */
export interface RealRate {
  readonly condition: Condition;
  readonly policy: string;
  readonly real: number;
  readonly low: number;
  readonly high: number;
}

export interface RateComparison extends RealRate {
  readonly predicted: number;
}

const ROUNDS = 11;
const ROUND_MS = 250;

/** @param keepsJournal returns whether a policy supports a write-ahead log */
export async function measureRates(
  policies: readonly string[],
  conditions: readonly Condition[],
  keepsJournal: (policy: string) => boolean,
  environment: CalibrationEnvironment,
  pace: number,
): Promise<RealRate[]> {
  const { signal, onProgress } = environment;
  const rates: RealRate[] = [];
  for (const own of groupBy(conditions, ({ nodes, hasJournal }) => `${nodes} ${hasJournal}`).values()) {
    const [{ nodes, hasJournal }] = own;
    const wanted = policies
      .filter((policy) => !hasJournal || keepsJournal(policy))
      .map((policy) => ({ policy, nodes, hasJournal, isMetered: false }));
    await withClusters(wanted, environment, async (clusters) => {
      for (const cluster of clusters) {
        onProgress?.(`warming up ${cluster.policy}`);
        await warmUp(cluster, pace, signal);
      }
      for (const condition of own) {
        onProgress?.(`checking ${conditionText(condition)}`);
        const series = clusters.map((cluster) => ({
          cluster,
          load: new RealLoad(cluster, condition),
          all: [] as number[],
        }));
        for (const { load } of series) await load.fill();
        // Round 0 only determines the round size. Interleave the policies, because the speed of a shared
        // computer drifts.
        for (let round = 0; round <= ROUNDS; round++) {
          for (const { load, all } of series) {
            signal?.throwIfAborted();
            const { rate } = await load.round(pace * ROUND_MS);
            if (round > 0) all.push(rate);
          }
        }
        for (const { cluster, all } of series) {
          const [low, real, high] = [quantile(all, 0.25), quantile(all, 0.5), quantile(all, 0.75)];
          rates.push({ condition, policy: cluster.policy, real, low, high });
        }
      }
    });
  }
  return rates;
}

export function conditionText({ nodes, hasJournal, clients, readShare, valueBytes }: Condition): string {
  return `${nodes} nodes${hasJournal ? " with journals" : ""}, ${clients} clients, ${100 * readShare}% reads, ${valueBytes} bytes`;
}

export interface Accuracy {
  /**
   * The mean error in the predicted throughput ratio of two policies. Each error is max(predicted, real) /
   * min(predicted, real) - 1.
   */
  readonly mean: number;
  readonly p90: number;
  readonly worst: number;
  /**
   * The mean error of the predicted throughput values themselves, as opposed to the ratios between policies.
   */
  readonly meanOfValues: number;
  readonly p90OfValues: number;
  readonly pairs: number;
  /** The number of policy pairs whose interquartile ranges do not overlap. */
  readonly distinct: number;
  /**
   * The non-overlapping pairs that were predicted in the wrong order. The policy that is really faster comes
   * first.
   */
  readonly misordered: readonly (readonly [RateComparison, RateComparison])[];
}

export function accuracyOf(comparisons: readonly RateComparison[]): Accuracy {
  const pairs = [...groupBy(comparisons, ({ condition }) => conditionText(condition)).values()].flatMap(
    (own) => {
      const ranked = own.toSorted((a, b) => b.real - a.real);
      return ranked.flatMap((faster, place) =>
        ranked.slice(place + 1).map((slower) => [faster, slower] as const),
      );
    },
  );
  const errorOf = (predicted: number, real: number): number =>
    Math.max(predicted / real, real / predicted) - 1;
  const errors = pairs.map(([a, b]) => errorOf(a.predicted / b.predicted, a.real / b.real));
  const ofValues = comparisons.map(({ predicted, real }) => errorOf(predicted, real));
  const distinct = pairs.filter(([faster, slower]) => faster.low > slower.high);
  return {
    mean: sumOf(errors, (error) => error) / errors.length,
    p90: quantile(errors, 0.9),
    worst: Math.max(...errors),
    meanOfValues: sumOf(ofValues, (error) => error) / ofValues.length,
    p90OfValues: quantile(ofValues, 0.9),
    pairs: pairs.length,
    distinct: distinct.length,
    misordered: distinct.filter(([faster, slower]) => faster.predicted <= slower.predicted),
  };
}

/** Compares predicted throughput with that of real servers, in conditions that the costs were not measured in. */
import { groupBy, sumOf } from "../../engine/kernel/collections.ts";
import { type ClusterShape, type Surroundings, withClusters } from "./real-cluster.ts";
import { type Load, RealLoad, warmUp } from "./real-load.ts";

export type Condition = ClusterShape & Load;

/** None has the clients, the value size or the mix of a load of `measure-costs.ts`. */
export const CONDITIONS: readonly Condition[] = [
  { nodes: 3, hasJournal: false, clients: 6, readShare: 0.3, valueBytes: 200 },
  { nodes: 3, hasJournal: false, clients: 30, readShare: 0.9, valueBytes: 20 },
  { nodes: 3, hasJournal: false, clients: 120, readShare: 0.1, valueBytes: 200 },
  { nodes: 3, hasJournal: false, clients: 36, readShare: 0.7, valueBytes: 2000 },
  { nodes: 5, hasJournal: false, clients: 40, readShare: 0.4, valueBytes: 200 },
  { nodes: 3, hasJournal: true, clients: 24, readShare: 0.2, valueBytes: 200 },
];

/** Operations per second: the median of the rounds, and their quartiles. */
export interface RealRate {
  readonly condition: Condition;
  readonly policy: string;
  readonly real: number;
  readonly low: number;
  readonly high: number;
}

export interface Comparison extends RealRate {
  readonly predicted: number;
}

const ROUNDS = 11;
const ROUND_MS = 250;

/** @param keepsJournal whether a policy can have one */
export async function measureRates(
  policies: readonly string[],
  conditions: readonly Condition[],
  keepsJournal: (policy: string) => boolean,
  surroundings: Surroundings,
  pace: number,
): Promise<RealRate[]> {
  const { signal, onProgress } = surroundings;
  const rates: RealRate[] = [];
  for (const own of groupBy(conditions, ({ nodes, hasJournal }) => `${nodes} ${hasJournal}`).values()) {
    const [{ nodes, hasJournal }] = own;
    const wanted = policies
      .filter((policy) => !hasJournal || keepsJournal(policy))
      .map((policy) => ({ policy, nodes, hasJournal, isMetered: false }));
    await withClusters(wanted, surroundings, async (clusters) => {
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
        // The first round only finds the pace. The policies take turns, since the speed of a shared computer drifts.
        for (let round = 0; round <= ROUNDS; round++) {
          for (const { load, all } of series) {
            signal?.throwIfAborted();
            const { rate } = await load.round(pace * ROUND_MS);
            if (round > 0) all.push(rate);
          }
        }
        for (const { cluster, all } of series) {
          const [low, real, high] = [0.25, 0.5, 0.75].map((share) => quantile(all, share)) as [
            number,
            number,
            number,
          ];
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
  /** Of the ratio of two policies' throughput in one condition. The larger ratio over the smaller one, less 1. */
  readonly mean: number;
  readonly p90: number;
  readonly worst: number;
  /** Of the throughput itself. */
  readonly meanOfValues: number;
  readonly p90OfValues: number;
  readonly pairs: number;
  /** Pairs whose quartiles do not overlap. */
  readonly distinct: number;
  /** Those of them that are predicted in the wrong order, the really faster one first. */
  readonly misordered: readonly (readonly [Comparison, Comparison])[];
}

export function accuracyOf(comparisons: readonly Comparison[]): Accuracy {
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

/** By nearest rank. */
function quantile(values: readonly number[], share: number): number {
  return values.toSorted((a, b) => a - b)[Math.ceil(share * values.length) - 1] as number;
}

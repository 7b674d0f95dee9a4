/**
 * The kinds of dependency cycle, named as by Adya and Elle. They end in "item" because there are no predicate
 * reads.
 */
export type CycleAnomaly = "G0" | "G1c" | "G-single-item" | "G-nonadjacent-item" | "G2-item";

/** The cycle anomalies, from the most severe (forbidden by the most isolation levels) to the least. */
export const CYCLE_ANOMALIES: readonly CycleAnomaly[] = [
  "G0",
  "G1c",
  "G-single-item",
  "G-nonadjacent-item",
  "G2-item",
];

/**
 * The ordering edges that a cycle uses besides data dependencies: none, each client's session order, or real
 * time as well.
 */
export type Order = "none" | "process" | "realtime";
export const ORDERS: readonly Order[] = ["none", "process", "realtime"];

export interface Cycle {
  readonly anomaly: CycleAnomaly;
  readonly order: Order;
  /** The graph edges of the cycle, in path order. */
  readonly edges: readonly number[];
}

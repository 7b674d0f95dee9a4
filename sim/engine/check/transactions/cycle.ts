/** Cycles of dependencies, by the names of Adya and of Elle; "item" since nothing is read by a predicate. */
export type CycleAnomaly = "G0" | "G1c" | "G-single-item" | "G-nonadjacent-item" | "G2-item";

/** From the one that breaks the most isolation levels to the one that breaks the fewest. */
export const CYCLE_ANOMALIES: readonly CycleAnomaly[] = [
  "G0",
  "G1c",
  "G-single-item",
  "G-nonadjacent-item",
  "G2-item",
];

/** The order that a cycle needs besides the dependencies: that of each client, or of time as well. */
export type Order = "none" | "process" | "realtime";
export const ORDERS: readonly Order[] = ["none", "process", "realtime"];

export interface Cycle {
  readonly anomaly: CycleAnomaly;
  readonly order: Order;
  /** Edges of the graph, each from where the one before it leads to. */
  readonly edges: readonly number[];
}

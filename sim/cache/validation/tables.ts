/**
 * The names of the tables that can be validated. They are separate from the code that does it, so that
 * `--help` is fast.
 */
export const validationTables = [
  "pbs",
  "k-staleness",
  "t-visibility",
  "quorums",
  "fan-out",
  "placement",
  "lost-writes",
  "queueing",
  "load",
  "metastable",
  "sampling",
] as const;
export type ValidationTable = (typeof validationTables)[number];

/** Table names that earlier versions accepted. They simulated components that the cache does not have. */
export const formerTables: readonly string[] = ["queues", "detector"];

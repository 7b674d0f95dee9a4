/** The types of the zone algorithm, which `register-zones.ts` explains. */
import type { RegisterOperation } from "./register-operation.ts";

export type BrokenCondition =
  | "thin-air"
  | "read-before-write"
  | "two-values-at-once"
  | "value-came-back"
  /** This condition and those below it concern compare-and-set operations: see compare-and-set.ts. */
  | "replaced-twice"
  | "replaced-in-a-circle"
  | "replaced-too-early";

/** A write together with the reads that returned its value. */
export interface Cluster {
  /**
   * If this group was merged from a chain of compare-and-sets, the writes that connect one value of the chain
   * to the next.
   */
  readonly links?: readonly RegisterOperation[];
  /** For a chain of compare-and-sets, its final write. Only that write's value may expire. */
  readonly last?: RegisterOperation;
  /** A set, a delete (which writes a unique tombstone), or a miss that represents an eviction. */
  readonly write: RegisterOperation;
  /**
   * The operation that ends first, and its end time (f in register-zones.ts). An indeterminate write has no
   * end.
   */
  readonly earliestEnd: RegisterOperation;
  readonly earliestEndUs: number;
  /** The operation that is called last, and its call time (s in register-zones.ts). */
  readonly latestCall: RegisterOperation;
  readonly latestCallUs: number;
}

export interface RegisterConflict {
  readonly condition: BrokenCondition;
  /**
   * The conflicting groups, each a write with the reads of its value. Empty if the violation is a read of a
   * value that was never written.
   */
  readonly clusters: readonly Cluster[];
  /** The counterexample: operations that are not linearizable even on their own, in time order. */
  readonly operations: readonly RegisterOperation[];
}

/** Identifies the ranges of a Merkle tree: see `src/replication/quorum/merkle.ts`. */

/**
 * The keys whose hashes begin with these bits: four for each level of depth. The root has depth 0 and bits 0.
 */
export interface TreePath {
  readonly depth: number;
  readonly bits: number;
}

export const DEPTH_MAX = 8;

export const BRANCHES = 16;

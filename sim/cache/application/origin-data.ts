/**
 * The data in the origin. Only versions matter: a key begins at version 0, and each write adds one. The cache's checkers need unique
 * values, so each read of the origin yields a value of its own, and this module remembers which version that value stands for.
 */
import { pushTo } from "../../engine/kernel/collections.ts";

export interface OriginData {
  commit(key: string, atUs: number): void;
  /** Lets `value` stand for the present version of a key. */
  read(key: string, value: string): void;
  /** For how long a value had been replaced at a time. 0 if it was still current. */
  staleUs(key: string, value: string, atUs: number): number;
}

export function createOriginData(): OriginData {
  const commitsUs = new Map<string, number[]>();
  /** Values of version 0 have no entry. */
  const versions = new Map<string, number>();
  return {
    commit: (key, atUs) => pushTo(commitsUs, key, atUs),
    read(key, value) {
      const version = commitsUs.get(key)?.length;
      if (version !== undefined) versions.set(value, version);
    },
    staleUs: (key, value, atUs) =>
      Math.max(0, atUs - (commitsUs.get(key)?.[versions.get(value) ?? 0] ?? atUs)),
  };
}

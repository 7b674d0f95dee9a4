/**
 * Models the origin's data as versions: each key starts at version 0, and each write adds one. The checkers
 * need unique values, so each origin read yields a new value, and this module maps each value to its version.
 */
import { pushTo } from "../../engine/kernel/collections.ts";

export interface OriginData {
  commit(key: string, atUs: number): void;
  /** Records that `value` represents the key's current version. */
  read(key: string, value: string): void;
  /** Returns how long `value` had been outdated at `atUs`, or 0 if it was still current. */
  staleUs(key: string, value: string, atUs: number): number;
}

export function createOriginData(): OriginData {
  const commitsUs = new Map<string, number[]>();
  /** The version that each value represents. Values of version 0 are omitted. */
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

import { linearizable } from "./invariants/linearizable.ts";
import { regular } from "./invariants/regular.ts";

/** Whether the invariant `name` holds in every run in which the invariant `other` holds. */
export function isImpliedBy(name: string, other: string): boolean {
  const stronger = [linearizable, regular].find((invariant) => invariant.name === other);
  return stronger?.implies?.includes(name) ?? false;
}

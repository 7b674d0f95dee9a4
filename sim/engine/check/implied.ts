import { linearizable } from "./invariants/linearizable.ts";
import { regular } from "./invariants/regular.ts";

/** Whether the one holds in every run in which the other does. */
export function isImpliedBy(name: string, other: string): boolean {
  const stronger = [linearizable, regular].find((invariant) => invariant.name === other);
  return stronger?.implies?.includes(name) ?? false;
}

/** Finds the steps that stored the values of a counterexample, which an explanation always shows. */
import type { Operation } from "../../engine/contract/history.ts";
import type { ReplicaChange } from "./replica-changes.ts";

/**
 * For each value that the operations wrote or read, returns the change that first stored it on any replica.
 * If a replica replaced the value and stored it again before the operations ended, as when a write is
 * applied twice, the first such change is returned too. So is the first change that each delete made.
 */
export function valueStores(
  changes: readonly ReplicaChange[],
  operations: readonly Operation[],
): ReplicaChange[] {
  const values = new Set(operations.flatMap(({ value, found, expected }) => [value, found, expected]));
  const endUs = operations.reduce((us, { returnUs }) => Math.max(us, returnUs), 0);
  const copies = changes.filter(({ copy }) => typeof copy === "string");
  const tombstones = operations.flatMap(({ id, kind }) =>
    kind === "delete" ? (copies.find(({ activity }) => activity === id) ?? []) : [],
  );
  const ofValues = [...values].flatMap((value) => {
    if (typeof value !== "string") return [];
    const stores = copies.filter(({ copy }) => showsValue(copy ?? "", value));
    const again = firstReturn(copies, new Set(stores));
    return [...stores.slice(0, 1), ...(again !== undefined && again.timeUs <= endUs ? [again] : [])];
  });
  return [...ofValues, ...tombstones];
}

/** The first of a value's `stores` that brings it back to a replica which had replaced it. */
function firstReturn(
  copies: readonly ReplicaChange[],
  stores: ReadonlySet<ReplicaChange>,
): ReplicaChange | undefined {
  const stillHolds = new Map<string, boolean>();
  for (const change of copies) {
    const isStore = stores.has(change);
    if (isStore && stillHolds.get(change.machine) === false) return change;
    if (isStore || stillHolds.has(change.machine)) stillHolds.set(change.machine, isStore);
  }
  return undefined;
}

/**
 * Whether the text of a copy shows this value. The text may end with a version in parentheses, may be cut
 * short, and may be a policy's own record with the value in one field.
 */
function showsValue(copy: string, value: string): boolean {
  const text = copy.replace(/ \([^()]*\)$/, "");
  const words = (each: string): string => ` ${each.match(/[\p{L}\p{N}:_-]+/gu)?.join(" ") ?? ""} `;
  const isCutShort = text.endsWith("…") && words(value).startsWith(words(text).trimEnd());
  return isCutShort || words(text).includes(words(value));
}

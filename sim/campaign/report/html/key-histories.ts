import { byKey } from "../../../engine/check/by-key.ts";
import { expiryAllowanceUs } from "../../../engine/check/operation-times.ts";
import { asRegister } from "../../../engine/check/register/as-register.ts";
import { findLinearization } from "../../../engine/check/register/linearization.ts";
import type { Operation } from "../../../engine/contract/history.ts";
import { groupBy } from "../../../engine/kernel/collections.ts";
import type { Outcome } from "../../../engine/run/outcome.ts";
import type { KeyHistory } from "../page/payload.ts";

/** How many keys to search for an order. Other keys are shown without one. */
const KEYS_MAX = 500;

/**
 * Finds an order in which the operations on each key may have happened, for keys that are registers. Keys
 * with a violation come first, and those that are no registers last.
 *
 * @param placesOf returns the indices of operations in the history
 * @param exemptIds operations that need no place in the order, unless a counterexample has them
 */
export function keyHistories(
  { record, violations }: Outcome,
  placesOf: (operations: readonly Operation[]) => number[],
  exemptIds: ReadonlySet<string>,
): KeyHistory[] {
  const isBroken = new Set(violations.map(({ key }) => key));
  const allowanceUs = expiryAllowanceUs(record);
  const calls = record.history.filter(({ kind }) => kind === "call");
  const keys = [...byKey(record.history.filter(({ kind }) => kind !== "call"))].sort(
    ([a], [b]) => Number(isBroken.has(b)) - Number(isBroken.has(a)),
  );
  const histories = keys.slice(0, KEYS_MAX).map(([key, operations]): KeyHistory => {
    const proof = violations.find((each) => each.key === key && each.invariant === "linearizable");
    const judged = operations.filter(
      ({ id }) => !exemptIds.has(id) || proof?.operations.some((each) => each.id === id) === true,
    );
    const { found, isOfProof } = search(judged, proof?.operations ?? [], allowanceUs);
    // The order of a register would mislead if the violation is about a condition, a load or a tag.
    if (proof !== undefined && found.verdict === "order")
      return unordered(key, placesOf(record.history.filter((each) => each.key === key)));
    const blocked = new Set(placesOf(found.blocked));
    // A compareAndSet that wrote is a read and, directly after it, a set: it is shown once, where it wrote.
    const points = new Map(
      found.points.map(({ operation, atUs }) => [placesOf([operation])[0] ?? 0, atUs] as const),
    );
    return {
      key,
      operations: [...new Set(placesOf(operations))],
      verdict: found.verdict,
      isOfProof,
      ...(judged.length < operations.length && { hasExemptOperations: true }),
      points: [...points].filter(([place]) => !blocked.has(place)),
      blocked: [...blocked],
    };
  });
  const ordered = new Set(keys.map(([key]) => key));
  return [...histories, ...callsByKey(calls, placesOf).filter(({ key }) => !ordered.has(key))];
}

function callsByKey(
  calls: readonly Operation[],
  placesOf: (operations: readonly Operation[]) => number[],
): KeyHistory[] {
  return [...groupBy(calls, ({ key }) => key)]
    .slice(0, KEYS_MAX)
    .map(([key, own]) => unordered(key, placesOf(own)));
}

function unordered(key: string, operations: number[]): KeyHistory {
  return { key, operations, verdict: "none", isOfProof: false, points: [], blocked: [] };
}

/**
 * If there are too many orders of all operations, this orders those of the certificate. They are few, and no
 * order of them exists.
 */
function search(operations: readonly Operation[], proof: readonly Operation[], allowanceUs: number) {
  const found = findLinearization(operations, allowanceUs);
  if (found.verdict !== "unknown" || proof.length === 0) return { found, isOfProof: false };
  const ofProof = findLinearization(asRegister(proof), allowanceUs);
  return ofProof.verdict === "stuck" ? { found: ofProof, isOfProof: true } : { found, isOfProof: false };
}

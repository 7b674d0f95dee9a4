/** Tells the operations of a counterexample in sentences, for the default output of a command. */
import type { Operation } from "../../../engine/contract/history.ts";
import type { Violation } from "../../../engine/contract/invariant.ts";
import { instant } from "../../../engine/text/time-text.ts";
import { visibleAtMost } from "../text/visible.ts";
import { KEY_LENGTH_MAX, operationName, quotedValue } from "./operation-text.ts";

type StaleRead = readonly [old: Operation, newer: Operation, read: Operation];

/**
 * Finds a write, a later write, and a still later read that returned the first value, if the violation is
 * about such a read.
 */
export function staleReadIn({ invariant, operations }: Violation): StaleRead | null {
  if (invariant !== "linearizable" && invariant !== "regular") return null;
  const done = operations.filter(({ result }) => result === "ok");
  for (const read of done.filter(({ kind }) => kind === "get")) {
    const writes = done.filter(({ kind, key }) => kind === "set" && key === read.key);
    const old = writes.find(({ value }) => value === read.value);
    const isBetween = ({ value, callUs, returnUs }: Operation): boolean =>
      old !== undefined && value !== old.value && old.returnUs <= callUs && returnUs <= read.callUs;
    const newer = writes.find(isBetween);
    if (old !== undefined && newer !== undefined) return [old, newer, read];
  }
  return null;
}

export function staleReadStory([old, newer, read]: StaleRead): string[] {
  const at = ({ returnUs, machine }: Operation): string => `At ${instant(returnUs)} ms, node ${machine}`;
  const response = read.returnUs === newer.returnUs ? "then responds to a" : "responds to a later";
  const key = visibleAtMost(read.key, KEY_LENGTH_MAX);
  return [
    `${at(old)} acknowledges ${operationName(old)}.`,
    `${at(newer)} acknowledges ${operationName(newer)}.`,
    `${at(read)} ${response} read of ${key} with ${quotedValue(read.value ?? "")}, the overwritten value.`,
  ];
}

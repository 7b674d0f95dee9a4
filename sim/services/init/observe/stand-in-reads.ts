/**
 * Detects fields that a program expects but does not find in a stub's responses, which are tagged with the
 * stub's name.
 */
import { memoized } from "../../../engine/kernel/collections.ts";
import { isObject } from "../../workloads/openapi/json.ts";
import { watchMissingFields, withParseHook } from "./body-reads.ts";

export const STAND_IN_FIELD = "$standIn";

/**
 * Runs `work`, and collects for each HTTP stub the response fields that the program tried to read but did not
 * find.
 */
export async function withStandInReads<T>(
  work: () => Promise<T>,
): Promise<{ value: T; reads: Map<string, Set<string>> }> {
  const reads = new Map<string, Set<string>>();
  function watched(value: unknown): unknown {
    if (!isObject(value) || !Object.hasOwn(value, STAND_IN_FIELD)) return value;
    const { [STAND_IN_FIELD]: machine, ...fields } = value;
    const missed = memoized(reads, String(machine), () => new Set());
    return watchMissingFields(fields, (name) => missed.add(name));
  }
  return { value: await withParseHook(watched, work), reads };
}

/** Versions decide which of two writes wins. These are the mistakes that show in the versions alone. */
import { type CacheRecord, operationId } from "../../../src/base/record.ts";
import { formatVersion } from "../../../src/base/version.ts";
import { authorOf as changeAuthorOf } from "../../../src/base/record-changes.ts";
import type { ClusterView } from "./cluster-view.ts";

/** Clocks show whole microseconds. */
const TICK_MS = 0.01;

/**
 * A version names one write. Otherwise each replica keeps the one that it hears of first.
 *
 * @param isRelative whether nodes send each other how long a record lasts, and not when it ends
 */
export function usedTwice({ written }: ClusterView, record: CacheRecord, isRelative: boolean): string | null {
  const { key, version, value, expireAtMs } = record;
  const name = `${formatVersion(version)} ${key}`;
  const before = written.get(name);
  written.set(name, record);
  if (before === undefined) return null;
  const isSameEnd = isRelative || Math.abs(before.expireAtMs - expireAtMs) < TICK_MS;
  if (before.value === value && isSameEnd) return null;
  return `two writes of "${key}" have the version ${formatVersion(version)}`;
}

/** The operation that has written it. Others may confirm it again. */
export function authorOf(record: CacheRecord): string {
  const { node, incarnation } = changeAuthorOf(record);
  return operationId(node, incarnation, record.operation);
}

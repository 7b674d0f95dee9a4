/** Detects mistakes that are visible in versions alone. Versions decide which of two writes wins. */
import { type CacheRecord, operationId } from "../../../src/base/record.ts";
import { formatVersion } from "../../../src/base/version.ts";
import { authorOf as changeAuthorOf } from "../../../src/base/record-changes.ts";
import type { ClusterView } from "./cluster-view.ts";

/** The tolerance for comparing times, because clocks round to whole microseconds. */
const TICK_MS = 0.01;

/**
 * Checks that no two different writes share a version. Otherwise each replica would keep whichever write
 * arrived first.
 *
 * @param isRelative whether nodes exchange remaining TTLs instead of absolute expiry times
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

/**
 * Returns the ID of the operation that wrote the record. Other operations may confirm the same record again.
 */
export function authorOf(record: CacheRecord): string {
  const { node, incarnation } = changeAuthorOf(record);
  return operationId(node, incarnation, record.operation);
}

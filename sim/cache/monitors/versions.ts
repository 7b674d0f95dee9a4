/** Versions decide which of two writes wins. These are the mistakes that show in the versions alone. */
import { type CacheRecord, operationId } from "../../../src/base/record.ts";
import { formatVersion } from "../../../src/base/version.ts";
import { authorOf as changeAuthorOf } from "../../../src/base/record-changes.ts";
import type { Operation } from "../../../src/replication/operation.ts";
import type { Policy } from "../../../src/policies/policy.ts";
import type { ClusterView } from "./cluster-view.ts";
import { wrapped } from "./watching.ts";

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

/** The same for what follows from a write, even if too few replicas confirm it: those who have it never take the other one. */
export function revisedTwice({ revised }: ClusterView, { key, version, value }: CacheRecord): string | null {
  // Of a value that was evicted, the version is left.
  if (version.revision === undefined || value === null) return null;
  const name = `${formatVersion(version)} ${key}`;
  const before = revised.get(name);
  revised.set(name, value);
  if (before === undefined || before === value) return null;
  return `two values of "${key}" have the version ${formatVersion(version)}`;
}

/** The operation that has written it. Others may confirm it again. */
export function authorOf(record: CacheRecord): string {
  const { node, incarnation } = changeAuthorOf(record);
  return operationId(node, incarnation, record.operation);
}

/**
 * Whether each record names the operation that has written its value. Programs that follow changes hear of it, and clients of Redis
 * are not notified of those that they have made themselves.
 * The same policy. What its operations are to write is noted in the view.
 */
export function notingAuthors(policy: Policy, { values }: Pick<ClusterView, "values">): Policy {
  return wrapped(policy, (kit) => {
    const node = policy.create(kit);
    const { set, compareAndSet } = node;
    function note({ key, number }: Operation, value: string): void {
      values.set(nameOf(operationId(kit.self, kit.incarnation, number), key), value);
    }
    return {
      ...node,
      set(operation, value, ttlMs) {
        note(operation, value);
        return set(operation, value, ttlMs);
      },
      ...(compareAndSet && {
        compareAndSet(operation, expected, value, ttlMs) {
          note(operation, value);
          return compareAndSet(operation, expected, value, ttlMs);
        },
      }),
    };
  });
}

export function namesAnother({ values }: Pick<ClusterView, "values">, record: CacheRecord): string | null {
  const { key, value, version } = record;
  const author = authorOf(record);
  const written = values.get(nameOf(author, key));
  // Of an evicted value, only the version is left.
  if (value === null || written === undefined || written === value) return null;
  return `${formatVersion(version)} of "${key}" names ${author}, which was to write something else`;
}

function nameOf(operation: string, key: string): string {
  return `${operation} ${key}`;
}

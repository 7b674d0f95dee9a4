/**
 * Whether each record names the operation that has written its value. Programs that follow changes hear of it, and clients of Redis
 * are not notified of those that they have made themselves.
 */
import type { CacheRecord } from "../../../src/index.ts";
import { operationId } from "../../../src/base/record.ts";
import { formatVersion } from "../../../src/base/version.ts";
import type { Operation } from "../../../src/replication/operation.ts";
import type { Policy } from "../../../src/policies/policy.ts";
import type { ClusterView } from "./cluster-view.ts";
import { authorOf } from "./versions.ts";

/** The same policy. What its operations are to write is noted in the view. */
export function notingAuthors(policy: Policy, { values }: Pick<ClusterView, "values">): Policy {
  return {
    ...policy,
    create(kit) {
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
    },
  };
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

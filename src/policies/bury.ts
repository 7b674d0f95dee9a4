import { compareMaybeVersions, type Version } from "../base/version.ts";
import type { Operation } from "../replication/operation.ts";
import type { PolicyNode } from "./policy.ts";

/**
 * `PolicyNode.bury` for a policy without atomic updates: a read, and then a fill without a value, which every newer write or load replaces. Two nodes
 * that read at the same time may both succeed.
 */
export function buryByFill(
  get: PolicyNode["get"],
  fill: (operation: Operation, value: null, ttlMs: number, seen: Version) => Promise<boolean>,
): NonNullable<PolicyNode["bury"]> {
  return async (operation, { version }) => {
    const isGone = (await get(operation)) === null && compareMaybeVersions(operation.seen, version) === 0;
    return isGone && fill(operation, null, 0, version);
  };
}

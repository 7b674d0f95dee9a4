import { ClusterError } from "../cluster/join-cluster.ts";
import { InvalidArgumentError } from "../base/errors.ts";
import { UsageError } from "./usage-error.ts";

export const EXIT = { ok: 0, failed: 1, usage: 2 } as const;

/** Returns the usage exit code for errors that the operator must fix, and the failure code for all others. */
export function exitCodeOf(error: unknown): number {
  const isUsage =
    error instanceof UsageError || error instanceof ClusterError || error instanceof InvalidArgumentError;
  return isUsage ? EXIT.usage : EXIT.failed;
}

import { type CacheError, IndeterminateError, StoreFullError, UnavailableError } from "../base/errors.ts";
import type { Store } from "../storage/store/store.ts";
import type { Operation } from "../replication/operation.ts";
import type { QuorumCall } from "../replication/quorum/quorum-call.ts";
import { keyText } from "../base/key-names.ts";

/**
 * Rejects a value that exceeds the store's whole capacity. Storing it would evict every other value, and then
 * itself.
 */
export function requireFit(
  { fits }: Pick<Store, "fits">,
  operation: Pick<Operation, "key" | "mayHaveHappened">,
  value: string | null,
): void {
  const { key, mayHaveHappened } = operation;
  if (mayHaveHappened || fits({ key, value })) return;
  throw new StoreFullError(
    `the value for ${keyText(key)} is larger than all the room for values (limits.bytesMax)`,
  );
}

/** The error for a write that was rejected before anything was sent to the replicas. */
export function noCapacityError({ key }: Pick<Operation, "key">): StoreFullError {
  return new StoreFullError(
    `too many owners of ${keyText(key)} have no room for it; drop keys, or raise recordsMax or bytesMax, or the heap limit`,
  );
}

/** The error for a write that was sent, and that too many replicas rejected because they are full. */
export function fullError({ key, mayHaveHappened }: Operation, quorumCall: QuorumCall): CacheError {
  const problem = `too many owners of ${keyText(key)} have no room for it; drop keys, raise recordsMax or bytesMax, or make room on their disks`;
  return mayHaveHappened
    ? new IndeterminateError(`${problem}. Some may have kept the write`, quorumCall.answers())
    : new UnavailableError(problem, quorumCall.answers());
}

/** Whether full replicas caused the error, before or after the write was sent. */
export function lacksCapacity(error: unknown): boolean {
  if (error instanceof StoreFullError) return true;
  const hasAnswers = error instanceof UnavailableError || error instanceof IndeterminateError;
  return hasAnswers && error.answers?.replicas.some(({ said }) => said === "full") === true;
}

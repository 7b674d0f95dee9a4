import { IndeterminateError } from "../../base/errors.ts";
import { keyText } from "../../base/key-names.ts";
import type { Operation } from "../../replication/operation.ts";

/**
 * The error for a change that cannot be retried, because the record no longer shows whether it was applied.
 */
export function unknownOutcomeError({ key }: Pick<Operation, "key">): IndeterminateError {
  return new IndeterminateError(
    `so many nodes have changed ${keyText(key)} meanwhile that nobody knows whether this change was among theirs; ` +
      "read before you rely on it",
    null,
  );
}

/**
 * Predicates on database calls, based on how the protocol decoder classified them. Each takes a `Call` or a
 * `LiveCall`'s request.
 */
import type { CallAnswer, DatabaseAction } from "../../engine/contract/call.ts";

interface Classified {
  readonly action?: DatabaseAction | undefined;
}

/** Whether the call requests a commit. `transactionOutcome` says whether the commit succeeded. */
export const isCommit = ({ action }: Classified): boolean => action?.ends === "commit";

/**
 * Whether the call adds its rows or fails, and never skips or overwrites one. That includes
 * `INSERT … SELECT`.
 */
export const isPlainInsert = ({ action }: Classified): boolean => action?.write === "insert";

/** Whether the call can add rows or list items, and can change no existing one. */
export const onlyAdds = ({ action }: Classified): boolean =>
  action?.write === "insert" || action?.write === "insert-or-ignore" || action?.write === "append";

/**
 * The outcome of the transaction in which this call was sent, or `open` if the call does not end the
 * transaction.
 */
export function transactionOutcome(
  { action }: Classified,
  answer: CallAnswer | null,
): "open" | "committed" | "rolled-back" | "failed" | "unknown" {
  if (action?.ends === undefined) return "open";
  // PostgreSQL responds to the COMMIT of a failed transaction with ROLLBACK, and Redis to EXEC with nil if a
  // watched key has changed.
  if (action.ends === "rollback" || answer?.status === "ROLLBACK" || answer?.status === "nil")
    return "rolled-back";
  if (answer?.isError === true) return "failed";
  return answer === null || action.ends === "prepare" ? "unknown" : "committed";
}

/** Whether the response says that the call matched no row or key. */
export const matchedNothing = (answer: CallAnswer | null): boolean => answer?.noChange === "no-match";

import type { Reconfiguration } from "../replication/membership/reconfiguration.ts";
import type { Operations } from "../operations/operations.ts";

/** How many repair rounds a membership change may stay pending before this node steps in to finish it. */
const PATIENCE_ROUNDS = 3;

/**
 * Finishes a membership change whose coordinator has stalled. Call the returned function in every repair
 * round.
 */
export function createChangeWatchdog(operations: Operations, reconfiguration: Reconfiguration): () => void {
  let pendingRounds = 0;
  let isFinishing = false;
  return () => {
    pendingRounds = reconfiguration.isPending() ? pendingRounds + 1 : 0;
    if (pendingRounds < PATIENCE_ROUNDS || isFinishing) return;
    isFinishing = true;
    const over = (): void => {
      isFinishing = false;
    };
    operations.task((context) => reconfiguration.finish(context), null).then(over, over);
  };
}

import { StoreFailure } from "./commands/failures.ts";

const REMEDY =
  "An atomic transaction needs the policy multi-paxos, every key on every node, no server command such as SELECT between its commands, and a size within the limits";

/** Warns about, or rejects, transactions that cannot run atomically. */
export interface SplitGuard {
  /**
   * Call this before running any part of a transaction that cannot run atomically. It logs a warning the
   * first time.
   * @throws Failure if the server is configured to reject non-atomic transactions
   */
  admit(): void;
}

export function createSplitGuard(
  mode: "warn" | "reject",
  warn: ((message: string) => void) | undefined,
): SplitGuard {
  let hasWarned = false;
  return {
    admit() {
      if (mode === "reject")
        throw new StoreFailure(
          `CROSSSLOT this server rejects transactions that it would have to split. ${REMEDY}`,
        );
      if (hasWarned) return;
      hasWarned = true;
      warn?.(
        `a transaction was split, so other clients may see a part of it, and a failure may leave it half done. ${REMEDY}. Use --split-transactions reject to reject such transactions. This is logged once`,
      );
    },
  };
}

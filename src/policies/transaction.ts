/**
 * The interface for policies that read and change several keys atomically. The Redis server runs its commands
 * through it.
 */
import type { CacheRecord } from "../base/record.ts";
import type { Operation } from "../replication/operation.ts";

/** The result of a transaction that cannot run atomically. It has had no effect. */
export const DECLINED = Symbol.for("cache-sim.declined");

/** The default deadline and timeouts allow for a transaction with this many keys. */
const USUAL_KEYS = 1024;
/**
 * An extra timeout factor for large transactions. One may wait behind others, and resending it too early
 * overloads the nodes further.
 */
const LARGE_MARGIN = 8;
/**
 * The overhead of one key in a message or log entry, besides its name and value. It includes the sessions of
 * a few nodes.
 */
export const KEY_BYTES = 512;

export function isLarge(keys: number): boolean {
  return keys > USUAL_KEYS;
}

/** Returns the factor by which timeouts are stretched for a transaction with this many keys. */
export function slowdownOf(keys: number): number {
  return isLarge(keys) ? LARGE_MARGIN + Math.ceil(keys / USUAL_KEYS) : 1;
}

export interface Access {
  readonly key: string;
  /** How the key is used. A `write` may depend on the current value, and an `overwrite` does not. */
  readonly kind: "read" | "write" | "overwrite";
  /** Identifies the access in the audit log, like `Operation.number`. */
  readonly number: number;
  /** The key's current record. The policy sets this and `isLive` before it calls `decide`. */
  held: CacheRecord | null;
  isLive: boolean;
  /** The new content, which `decide` sets. Null leaves the key unchanged. */
  next: (Pick<CacheRecord, "value" | "expireAtMs"> & { readonly keepsEnd: boolean }) | null;
}

export interface PolicyTransaction {
  readonly accesses: readonly Access[];
  /** Whether running `accesses` one after another preserves the order of the client's commands. */
  readonly isSerial: boolean;
  /** True once the writes may have taken effect, like `Operation.mayHaveHappened`. */
  mayHaveHappened: boolean;
  /**
   * Computes the writes, or returns false to decline. Only the last of several calls counts. An exception
   * ends the transaction.
   */
  decide(operation: Operation): boolean;
  /** @param error null if the transaction has succeeded */
  end(error: unknown): void;
}

export interface PolicyTransactions {
  /** Whether transactions on several keys are accepted, as far as this node knows now. */
  readonly areAtomic: () => boolean;
  /** Resolves when all transactions have ended. No two of them may share a key. */
  readonly run: (operation: Operation, transactions: readonly PolicyTransaction[]) => Promise<void>;
}

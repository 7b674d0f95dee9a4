/** What a policy gets that reads and changes several keys in one step. The Redis server runs its commands so. */
import type { CacheRecord } from "../base/record.ts";
import type { Operation } from "../replication/operation.ts";

/** How a transaction ends that cannot run as one step. Nothing has happened. */
export const DECLINED = Symbol.for("cache-sim.declined");

/** The usual deadline and timeouts allow for a transaction with so many keys. */
const USUAL_KEYS = 1024;
/** A large transaction may wait behind others, and repeating it too early overloads the nodes further. */
const LARGE_MARGIN = 8;
/** What a key takes in a message or an entry besides its name and value, with the sessions of a few nodes. */
export const KEY_BYTES = 512;

export function isLarge(keys: number): boolean {
  return keys > USUAL_KEYS;
}

/** How many times longer than usual a transaction with so many keys may take. */
export function slowdownOf(keys: number): number {
  return isLarge(keys) ? LARGE_MARGIN + Math.ceil(keys / USUAL_KEYS) : 1;
}

/** One key of a transaction. */
export interface Access {
  readonly key: string;
  /** A `write` may depend on the value and an `overwrite` does not. */
  readonly kind: "read" | "write" | "overwrite";
  /** Names it in the audit log, as `Operation.number` does. */
  readonly number: number;
  /** The policy sets these two before `decide`. */
  held: CacheRecord | null;
  isLive: boolean;
  /** `decide` sets it. Null leaves the key as it is. */
  next: (Pick<CacheRecord, "value" | "expireAtMs"> & { readonly keepsEnd: boolean }) | null;
}

export interface PolicyTransaction {
  /** Each key once. */
  readonly accesses: readonly Access[];
  /** Whether running the accesses one after another keeps the order of the commands. */
  readonly isSerial: boolean;
  /** As in `Operation`. */
  mayHaveHappened: boolean;
  /** May be called several times, and only the last call counts. Returns false to decline. What it throws ends the transaction. */
  decide(operation: Operation): boolean;
  /** @param error null when all has taken effect */
  end(error: unknown): void;
}

export interface PolicyTransactions {
  /** Whether transactions on several keys are accepted, as far as this node knows now. */
  readonly areAtomic: () => boolean;
  /** Resolves when all have ended. No key is in two of them. */
  readonly run: (operation: Operation, transactions: readonly PolicyTransaction[]) => Promise<void>;
}

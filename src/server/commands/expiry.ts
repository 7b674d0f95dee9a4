import { endIn, endingAt } from "../../operations/exact-end.ts";
import type { OperationOptions } from "../../operations/operation-options.ts";
import type { Entry } from "../../operations/keyed-operations.ts";

/** When a value expires. A value without a TTL has the expiry `NEVER`. */
export interface Expiry {
  /** The wall-clock time of the expiry. It stays fixed however long the command waits. */
  readonly endMs: number;
  /**
   * The remaining TTL at the moment when this object was created, or at most 0 if the value had already
   * expired. It caps the value's lifetime if the clock is set back.
   */
  readonly ttlMs: number;
}

export const NEVER: Expiry = { endMs: Number.POSITIVE_INFINITY, ttlMs: Number.POSITIVE_INFINITY };

/** @param entry must have been read with the `WITH_END` option */
export function expiryIn(entry: Entry | undefined): Expiry {
  if (entry?.value === undefined || entry.remainingMs === Number.POSITIVE_INFINITY) return NEVER;
  return { endMs: endIn(entry) ?? Number.POSITIVE_INFINITY, ttlMs: entry.remainingMs };
}

/**
 * The operation options that make a write expire at `expiry.endMs`. Pass `expiry.ttlMs` as the write's TTL.
 */
export function optionsFor(expiry: Expiry): OperationOptions | undefined {
  return expiry === NEVER ? undefined : endingAt(expiry.endMs);
}

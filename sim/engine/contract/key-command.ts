/**
 * The command that a key-value API call issued for one key, and its result. Values are strings that need not
 * be unique, and null means no value. The result fields are missing if the call returned no result.
 */
export type KeyCommand =
  | {
      readonly type: "read";
      readonly found: string | null;
      readonly version?: string | null | undefined;
      readonly remainingMs?: number | undefined;
      /** The value was returned as stale, after its TTL. */
      readonly isStale?: boolean;
      /** The key had an entry which says that a loader found no value. */
      readonly isNegative?: boolean;
    }
  /** The call showed that the key has a value, without returning it. */
  | { readonly type: "exists"; readonly remainingMs?: number }
  | { readonly type: "list"; readonly isListed: boolean }
  | { readonly type: "set"; readonly value: string; readonly ttl: Ttl; readonly tags?: readonly string[] }
  | { readonly type: "delete" }
  | { readonly type: "deleteTag"; readonly tag: string }
  | { readonly type: "touch"; readonly ttlMs: number; readonly isTouched?: boolean }
  | {
      readonly type: "compareAndSet";
      /** The expected version, or null if the key is expected to have no value. */
      readonly expected: string | null;
      readonly value: string;
      readonly ttl: Ttl;
      readonly isSet?: boolean;
      /** The value that the key held, if its version was not the expected one. */
      readonly found?: string | null;
      /** The version of the value that was written or found. */
      readonly version?: string | null;
    }
  /** The system may call the function of an update several times. At most one attempt takes effect. */
  | { readonly type: "update"; readonly attempts: readonly UpdateAttempt[] }
  | { readonly type: "increment"; readonly by: number; readonly ttl: Ttl; readonly sum?: number }
  | {
      readonly type: "load";
      /** The value that the loader returned. */
      readonly value: string | null;
      readonly ttl: Ttl;
      readonly tags?: readonly string[];
      /** How long the system may remember that the loader returned no value. */
      readonly negativeTtlMs?: number | undefined;
      /** When the loader ran. That can be after the call has returned. */
      readonly loader: { readonly fromUs: number; readonly untilUs: number };
      readonly isStored?: boolean;
    }
  | LockCommand;

/** A time to live. With jitter, only its bounds are known. */
export interface Ttl {
  readonly minMs: number;
  readonly maxMs: number;
  /** How much longer a load may return the value as stale. */
  readonly staleMs?: number;
  /** The value inherits the expiry time of the value that it replaces, if there is one. */
  readonly isKept?: boolean;
}

export interface UpdateAttempt {
  readonly found: string | null;
  readonly version?: string | null | undefined;
  /** The value to write, or undefined if the attempt changes nothing. */
  readonly next?: { readonly value: string | null; readonly ttl: Ttl };
  /** Set if the call did not return the result of this attempt. */
  readonly isDiscarded?: boolean;
}

export interface LockCommand {
  readonly type: "lock";
  readonly ttlMs: number;
  /** The lock's fencing token. Undefined unless the caller acquired the lock. */
  readonly token?: number;
  /** When the holder released the lock, or was told that it had lost it. */
  readonly endedUs?: number;
  /** When the system acknowledged the release. */
  readonly releasedUs?: number;
}

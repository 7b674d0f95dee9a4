/**
 * What a call of a key-value API asks of one key, and what it has returned. Values are texts that need not be unique, and null stands
 * for no value. The fields of a result are missing if there was none.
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
  /** A call has shown that the key has a value, but not which. */
  | { readonly type: "exists"; readonly remainingMs?: number }
  | { readonly type: "list"; readonly isListed: boolean }
  | { readonly type: "set"; readonly value: string; readonly ttl: Ttl; readonly tags?: readonly string[] }
  | { readonly type: "delete" }
  | { readonly type: "deleteTag"; readonly tag: string }
  | { readonly type: "touch"; readonly ttlMs: number; readonly isTouched?: boolean }
  | {
      readonly type: "compareAndSet";
      /** A version, or null to expect no value. */
      readonly expected: string | null;
      readonly value: string;
      readonly ttl: Ttl;
      readonly isSet?: boolean;
      /** The value that it found instead of the expected version. */
      readonly found?: string | null;
      /** The version of the value that it wrote or found. */
      readonly version?: string | null;
    }
  /** The system may call the function of an update several times. At most one attempt takes effect. */
  | { readonly type: "update"; readonly attempts: readonly UpdateAttempt[] }
  | { readonly type: "increment"; readonly by: number; readonly ttl: Ttl; readonly sum?: number }
  | {
      readonly type: "load";
      /** What the loader returned. */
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
  /** Missing if the attempt changes nothing. */
  readonly next?: { readonly value: string | null; readonly ttl: Ttl };
  /** Set if the call has returned something else than the result of this attempt. */
  readonly isDiscarded?: boolean;
}

export interface LockCommand {
  readonly type: "lock";
  readonly ttlMs: number;
  /** Missing unless the caller got the lock. */
  readonly token?: number;
  /** When the holder released the lock, or was told that it had lost it. */
  readonly endedUs?: number;
  /** When the system acknowledged the release. */
  readonly releasedUs?: number;
}

export interface LockRecord {
  readonly token: number;
  /** How long the lock is held after each renewal. */
  readonly ttlMs: number;
  /** The number of renewals, which makes each renewal's record distinct. */
  readonly renewals: number;
}

/** The maximum length of three safe integers as a JSON array. */
const TEXT_LENGTH = 52;

/**
 * Pads the text to a fixed length, because a full replica would reject a renewal that needs one more digit.
 */
export function writeLock(lock: LockRecord): string {
  return JSON.stringify([lock.token, lock.ttlMs, lock.renewals]).padEnd(TEXT_LENGTH);
}

export function readLock(text: string): LockRecord {
  const [token = 0, ttlMs = 0, renewals = 0] = JSON.parse(text) as readonly number[];
  return { token, ttlMs, renewals };
}

/** The prefix of lock keys. It cannot collide with a namespace, because none has an empty name. */
const PREFIX = "\u0000\u0002";

export function lockKeyOf(key: string): string {
  return PREFIX + key;
}

export function isLockKey(key: string): boolean {
  return key.startsWith(PREFIX);
}

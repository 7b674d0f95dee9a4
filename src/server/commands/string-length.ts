import { Failure } from "../protocol/reply.ts";

/** The maximum size of a string value, which is the same as in Redis (512 MiB). */
const VALUE_BYTES_MAX = 536_870_912;
/**
 * Limits zero padding, because a tiny SETRANGE or SETBIT request could otherwise block the node for a long
 * time.
 */
const ZEROS_MAX = 4_194_304;

export function requireLength(bytes: number): void {
  if (bytes <= VALUE_BYTES_MAX) return;
  throw new Failure("ERR string exceeds maximum allowed size (proto-max-bulk-len)");
}

/**
 * Returns a copy of the value, padded with zeros so that `bytes` bytes fit at offset `start`. @throws Failure
 * if it is too long
 */
export function paddedCopy(held: Uint8Array, start: number, bytes: number): Buffer {
  requireLength(start + bytes);
  if (start - held.length > ZEROS_MAX) {
    throw new Failure(
      `ERR string exceeds maximum allowed size: at most ${ZEROS_MAX} zeros are added to what is there`,
    );
  }
  const next = Buffer.alloc(Math.max(held.length, start + bytes));
  next.set(held);
  return next;
}

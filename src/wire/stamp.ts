/**
 * A stamp precedes each frame when TTLs are relative, and lets the receiver convert expiry times to its own
 * clock. It is separate from the frame, since one frame is sent to several peers and resent later. Its layout
 * is:
 *
 *     mark, sender's time, receiver's incarnation, receiver's clock, checksum
 */
import { checksumOf } from "./checksum.ts";
import { WireError } from "./wire-error.ts";

/** What this node knows about the clock of one incarnation of a peer. */
export interface PeerClock {
  readonly incarnation: number;
  /**
   * A bound on the peer's clock offset: its time when it sent a message, minus this node's drift-adjusted
   * time on receipt. See `src/storage/ttl/peer-clocks.ts`.
   */
  readonly aheadMs: number;
}

export interface Stamp {
  /** The sender's monotonic time in milliseconds when it sent the frame. */
  readonly sentMs: number;
  /** What the sender knows about the receiver's clock, or null if it knows nothing. */
  readonly receiver: PeerClock | null;
}

/**
 * The first byte of a stamp. It differs from every wire version in several bits, so a node with absolute TTLs
 * rejects the frame.
 */
export const STAMP_MARK = 0xd3;
const CHECKED_BYTES = 25;
export const STAMP_BYTES = CHECKED_BYTES + 4;

export function stamped(frame: Uint8Array, { sentMs, receiver }: Stamp): Uint8Array {
  const bytes = new Uint8Array(STAMP_BYTES + frame.length);
  const view = new DataView(bytes.buffer);
  bytes[0] = STAMP_MARK;
  view.setFloat64(1, sentMs, true);
  // Incarnations start at 1, so 0 means unknown.
  view.setFloat64(9, receiver?.incarnation ?? 0, true);
  view.setFloat64(17, receiver?.aheadMs ?? 0, true);
  view.setUint32(CHECKED_BYTES, checksumOf(bytes, 0, CHECKED_BYTES), true);
  bytes.set(frame, STAMP_BYTES);
  return bytes;
}

/** Returns the frame without its stamp, if it has one. */
export function withoutStamp(bytes: Uint8Array): Uint8Array {
  return bytes[0] === STAMP_MARK ? bytes.subarray(STAMP_BYTES) : bytes;
}

/** Throws `WireError` if the stamp is missing or invalid. */
export function readStamp(bytes: Uint8Array): Stamp {
  if (bytes[0] !== STAMP_MARK) {
    throw new WireError(
      "version",
      `wire version ${bytes[0]} without a stamp; with the option ttlMode "relative" this node speaks ${STAMP_MARK}: ` +
        "give all nodes the same",
    );
  }
  if (bytes.length < STAMP_BYTES) throw new WireError("truncated", `a stamp of ${bytes.length} bytes`);
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  if (view.getUint32(CHECKED_BYTES, true) !== checksumOf(bytes, 0, CHECKED_BYTES)) {
    throw new WireError("checksum", "the checksum of a stamp does not match");
  }
  const sentMs = view.getFloat64(1, true);
  const incarnation = view.getFloat64(9, true);
  const aheadMs = view.getFloat64(17, true);
  if (
    !Number.isFinite(sentMs) ||
    !Number.isFinite(aheadMs) ||
    !Number.isSafeInteger(incarnation) ||
    incarnation < 0
  ) {
    throw new WireError("malformed", `a stamp of ${sentMs}, ${incarnation}, ${aheadMs}`);
  }
  return { sentMs, receiver: incarnation === 0 ? null : { incarnation, aheadMs } };
}

/**
 * The header of every frame in any version: `version, epoch`. It also says how many later versions the sender
 * supports, by padding the epoch's varint with that many zero bytes. A release that does not know this reads
 * the same epoch. So two nodes start with the oldest version, learn from the first response whether they
 * share a later one, and pay nothing once they use the latest.
 */
import type { FrameWriter } from "./frame-writer.ts";
import { WireError } from "./wire-error.ts";

/**
 * The limit on advertised later versions. It is more than will ever exist, and keeps the padded epoch from
 * overflowing.
 */
const FURTHER_MAX = 64;

/** @param further how many versions above this one the sender speaks */
export function writeHeader(writer: FrameWriter, version: number, epoch: number, further: number): void {
  writer.byte(version);
  if (further === 0) {
    writer.varint(epoch);
    return;
  }
  for (let rest = epoch; rest > 0; rest = Math.floor(rest / 0x80)) writer.byte((rest % 0x80) | 0x80);
  for (let left = further; left > 1; left--) writer.byte(0x80);
  writer.byte(0);
}

/**
 * Returns how many later versions the sender supports.
 * @param bytes the encoded length of the epoch
 */
export function furtherVersions(epoch: number, bytes: number): number {
  if (bytes === 1) return 0;
  let further = bytes - 1;
  for (let rest = epoch; rest >= 0x80; rest = Math.floor(rest / 0x80)) further--;
  if (further <= FURTHER_MAX) return further;
  throw new WireError("malformed", `an epoch of ${bytes} bytes`);
}

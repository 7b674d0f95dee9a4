import type { Limits } from "../base/options.ts";

type SizeLimits = Pick<Limits, "keyBytesMax" | "valueBytesMax">;

/** A frame's capacity beyond the largest value: `keys` keys of the maximum size, plus `bytes`. */
const SPARE = { keys: 300, bytes: 400_000 };

/** Returns a frame size that fits the largest record, and a repair page with the largest keys. */
export function frameBytesMax({ keyBytesMax, valueBytesMax }: SizeLimits): number {
  return valueBytesMax + SPARE.keys * (keyBytesMax + 128) + SPARE.bytes;
}

/**
 * Returns the size limit, in bytes, for the body of the cache's own requests and responses between nodes. The
 * body gets a third of the extra room that `frameBytesMax` allows for keys, and the rest of the frame gets
 * the remainder.
 */
export function ownBodyBytesMax({ keyBytesMax, valueBytesMax }: SizeLimits): number {
  return valueBytesMax + (SPARE.keys / 3) * keyBytesMax + SPARE.bytes;
}

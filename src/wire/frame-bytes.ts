import type { Limits } from "../base/options.ts";

type SizeLimits = Pick<Limits, "keyBytesMax" | "valueBytesMax">;

/** A frame's capacity beyond the largest value: `keys` keys of the maximum size, plus `bytes`. */
const SPARE = { keys: 300, bytes: 400_000 };

/** Returns a frame size that fits the largest record, and a repair page with the largest keys. */
export function frameBytesMax({ keyBytesMax, valueBytesMax }: SizeLimits): number {
  return valueBytesMax + SPARE.keys * (keyBytesMax + 128) + SPARE.bytes;
}

/**
 * Returns the size limit for the body of the cache's own requests and responses between nodes. It leaves two thirds of the spare
 * key capacity for the rest of the frame.
 */
export function ownBodyBytesMax({ keyBytesMax, valueBytesMax }: SizeLimits): number {
  return valueBytesMax + (SPARE.keys / 3) * keyBytesMax + SPARE.bytes;
}

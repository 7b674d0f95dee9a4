/** The size limits of messages between nodes. */
import type { Limits } from "../base/options.ts";

type SizeLimits = Pick<Limits, "keyBytesMax" | "valueBytesMax">;

/** A frame's spare capacity in addition to the largest value. */
const SPARE = { keys: 300, bytes: 400_000 };

/** Returns a frame size that fits the largest record, and a repair page with the largest keys. */
export function frameBytesMax({ keyBytesMax, valueBytesMax }: SizeLimits): number {
  return valueBytesMax + SPARE.keys * (keyBytesMax + 128) + SPARE.bytes;
}

/** Returns the size limit for the body of an internal question or its answer. It leaves two thirds of the spare keys to the frame. */
export function ownBodyBytesMax({ keyBytesMax, valueBytesMax }: SizeLimits): number {
  return valueBytesMax + (SPARE.keys / 3) * keyBytesMax + SPARE.bytes;
}

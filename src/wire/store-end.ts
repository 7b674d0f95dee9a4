import { readVersion, writeVersion } from "./fields.ts";
import type { FrameReader } from "./frame-reader.ts";
import type { FrameWriter } from "./frame-writer.ts";
import type { StoreReply } from "../base/messages.ts";
import { WireError } from "./wire-error.ts";

type StoreEnd = Pick<StoreReply, "isStored" | "newer" | "isAhead">;

/** These codes are part of the wire format, so never renumber them. */
const REFUSED_FULL = 0;
const STORED = 1;
const STORED_NEWER = 2;
const REFUSED_AHEAD = 3;

export function writeStoreEnd(writer: FrameWriter, { isStored, newer, isAhead }: StoreEnd): void {
  if (newer !== undefined) {
    writer.byte(STORED_NEWER);
    writeVersion(writer, newer);
  } else if (isAhead === true) writer.byte(REFUSED_AHEAD);
  else writer.byte(isStored ? STORED : REFUSED_FULL);
}

export function readStoreEnd(reader: FrameReader): StoreEnd {
  const form = reader.byte();
  switch (form) {
    case REFUSED_FULL:
      return { isStored: false };
    case STORED:
      return { isStored: true };
    case STORED_NEWER:
      return { isStored: true, newer: readVersion(reader) };
    case REFUSED_AHEAD:
      return { isStored: false, isAhead: true };
    default:
      throw new WireError("malformed", `a store reply of form ${form}`);
  }
}

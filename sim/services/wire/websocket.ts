/**
 * Parses the messages in one direction of a WebSocket (RFC 6455), with support for permessage-deflate (RFC
 * 7692).
 */
import { constants, inflateRawSync } from "node:zlib";
import type { Input, Reading } from "../../engine/wire/input.ts";

type Kind = "text" | "binary" | "close" | "ping" | "pong";

const CONTROL: Readonly<Record<number, Kind>> = { 8: "close", 9: "ping", 10: "pong" };
const [FINAL, COMPRESSED, MASKED, OPCODE, TEXT] = [0x80, 0x40, 0x80, 0x0f, 1];
const WINDOW_BYTES = 32_768;

export function* readMessages(
  input: Input,
  unpackedBytesMax: number,
  onMessage: (kind: Kind, bytes: Buffer) => void,
): Reading {
  const parts: Buffer[] = [];
  let firstFlags = 0;
  /** Recent decompressed output, kept because a compressed message may refer back to earlier messages. */
  let dictionary: Buffer = Buffer.alloc(1);
  for (;;) {
    const { flags, payload } = yield* readFrame(input);
    const control = CONTROL[flags & OPCODE];
    if (control !== undefined) {
      onMessage(control, payload);
      continue;
    }
    if (parts.push(payload) === 1) firstFlags = flags;
    if ((flags & FINAL) === 0) continue;
    let bytes: Buffer = Buffer.concat(parts.splice(0));
    if ((firstFlags & COMPRESSED) !== 0) {
      bytes = inflateRawSync(bytes, {
        dictionary,
        finishFlush: constants.Z_SYNC_FLUSH,
        maxOutputLength: unpackedBytesMax,
      });
      dictionary = Buffer.concat([dictionary, bytes]).subarray(-WINDOW_BYTES);
    }
    onMessage((firstFlags & OPCODE) === TEXT ? "text" : "binary", bytes);
  }
}

function* readFrame(input: Input): Reading<{ readonly flags: number; readonly payload: Buffer }> {
  const [flags = 0, second = 0] = yield* input.take(2);
  let length = second & ~MASKED;
  if (length === 126) length = (yield* input.take(2)).readUInt16BE();
  else if (length === 127) length = Number((yield* input.take(8)).readBigUInt64BE());
  const mask = second & MASKED ? yield* input.take(4) : null;
  const payload = yield* input.take(length);
  return {
    flags,
    payload: mask === null ? payload : Buffer.from(payload.map((byte, at) => byte ^ (mask[at % 4] ?? 0))),
  };
}

/** WebSocket (RFC 6455) with permessage-deflate (RFC 7692). Each message is a call that needs no answer. */
import { constants, inflateRawSync } from "node:zlib";
import { type Conversation, housekeeping, type Side } from "../decoder.ts";
import type { Input, Reading } from "../../wire/input.ts";
import { bytesText } from "../values.ts";
import { UNPACKED_BYTES_MAX } from "./http-messages.ts";

const CONTROL: Readonly<Record<number, string>> = { 8: "close", 9: "ping", 10: "pong" };
const [FINAL, COMPRESSED, MASKED] = [0x80, 0x40, 0x80];
const WINDOW_BYTES = 32_768;
/** Where JSON messages usually name their kind: in a field, or first in a list, as in Socket.IO. */
const EVENT = /(?:"(?:type|event|action|method|op)": ?|^\d*\[)"([a-z_.:/ -]{1,40})"/i;

export function* readWebSocket(conversation: Conversation, side: Side): Reading {
  let parts: Buffer[] = [];
  let isCompressed = false;
  /** A compressed message may refer to earlier ones. */
  let dictionary: Buffer = Buffer.alloc(1);
  for (;;) {
    const { flags, payload } = yield* readFrame(conversation[side]);
    const control = CONTROL[flags & 0x0f];
    if (control !== undefined) {
      const code = control === "close" && payload.length >= 2 ? ` ${payload.readUInt16BE()}` : "";
      conversation.oneWay(side, housekeeping("websocket", control, control + code));
      continue;
    }
    if (parts.push(payload) === 1) isCompressed = (flags & COMPRESSED) !== 0;
    if ((flags & FINAL) === 0) continue;
    let bytes: Buffer = Buffer.concat(parts);
    parts = [];
    if (isCompressed) {
      bytes = inflateRawSync(bytes, {
        dictionary,
        finishFlush: constants.Z_SYNC_FLUSH,
        maxOutputLength: UNPACKED_BYTES_MAX,
      });
      dictionary = Buffer.concat([dictionary, bytes]).subarray(-WINDOW_BYTES);
    }
    const body = bytesText(bytes);
    const kind = `message ${EVENT.exec(body)?.[1] ?? ""}`.trim();
    conversation.oneWay(side, { protocol: "websocket", kind, summary: body, body });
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

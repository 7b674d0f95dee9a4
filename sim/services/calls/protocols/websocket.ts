/** Records each WebSocket message as a one-way call. */
import { type Conversation, housekeeping, type Side } from "../../wire/decoder.ts";
import type { Reading } from "../../../engine/wire/input.ts";
import { readMessages } from "../../wire/websocket.ts";
import { bytesText } from "../../wire/values.ts";
import { UNPACKED_BYTES_MAX } from "./http-messages.ts";

/**
 * Extracts a JSON message's event name from a field such as `type`, or from the first array element, as in
 * Socket.IO.
 */
const EVENT = /(?:"(?:type|event|action|method|op)": ?|^\d*\[)"([a-z_.:/ -]{1,40})"/i;

export const eventOf = (message: string): string | undefined => EVENT.exec(message)?.[1];

export function readWebSocket(conversation: Conversation, side: Side): Reading {
  const payloads = (conversation.payloads ??= []);
  return readMessages(conversation[side], UNPACKED_BYTES_MAX, (type, bytes) => {
    if (type !== "text" && type !== "binary") {
      const code = type === "close" && bytes.length >= 2 ? ` ${bytes.readUInt16BE()}` : "";
      return conversation.oneWay(side, housekeeping("websocket", type, type + code));
    }
    payloads.push(bytes);
    const body = bytesText(bytes);
    const kind = `message ${eventOf(body) ?? ""}`.trim();
    conversation.oneWay(side, { protocol: "websocket", kind, summary: body, body });
  });
}

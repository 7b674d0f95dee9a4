/**
 * A control message between nodes. These are rare, so they use JSON, which is larger than a binary format but
 * easier to extend.
 */
import { checksumOf } from "../wire/checksum.ts";
import type { FrameStream } from "./frame-stream.ts";
import { FRAME } from "./frames.ts";

export type ControlMessage = Readonly<Record<string, unknown>>;

export function sendGreeting(stream: FrameStream, text: string): void {
  stream.send(FRAME.greeting, new TextEncoder().encode(text));
}

const CHECKSUM_BYTES = 4;

/** Sends a notice with a checksum, because TCP's is weak and a corrupted member list would do harm. */
export function sendNotice(stream: FrameStream, notice: ControlMessage): void {
  const text = new TextEncoder().encode(JSON.stringify(notice));
  const body = new Uint8Array(CHECKSUM_BYTES + text.length);
  body.set(text, CHECKSUM_BYTES);
  viewOf(body).setUint32(0, checksumOf(text, 0, text.length), true);
  stream.send(FRAME.notice, body);
}

/** Decodes a notice (a peer's announced state). Returns null if it is corrupted. */
export function readNotice(body: Uint8Array): ControlMessage | null {
  if (body.length < CHECKSUM_BYTES) return null;
  const text = body.subarray(CHECKSUM_BYTES);
  if (viewOf(body).getUint32(0, true) !== checksumOf(text, 0, text.length)) return null;
  return readText(text)?.said ?? null;
}

function viewOf({ buffer, byteOffset, byteLength }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, byteLength);
}

/** Decodes the body as a JSON object. Returns null if it is anything else. */
export function readText(body: Uint8Array): { readonly text: string; readonly said: ControlMessage } | null {
  const text = new TextDecoder().decode(body);
  const said = parsed(text);
  return typeof said === "object" && said !== null && !Array.isArray(said)
    ? { text, said: said as ControlMessage }
    : null;
}

export function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}

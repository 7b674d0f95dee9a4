/** Helpers with which decoders format values, and tell fixed names from ids in a path or key. */
import { isUtf8 } from "node:buffer";

/** How many bytes of a body are kept before redaction. Reports truncate bodies further. */
export const KEPT_BYTES = 16_384;
export const ROWS_MAX = 50;

// oxlint-disable-next-line no-control-regex
const CONTROL = /[\0-\x08\x0b\x0c\x0e-\x1f]/;

/** Decodes the bytes as UTF-8, or returns null if they are binary. */
export function asText(bytes: Buffer): string | null {
  let end = Math.min(bytes.length, KEPT_BYTES);
  while (end > 0 && end < bytes.length && (bytes[end] as number) >> 6 === 2) end--;
  const text = bytes.toString("utf8", 0, end);
  return !CONTROL.test(text) && (!text.includes("\ufffd") || isUtf8(bytes.subarray(0, end))) ? text : null;
}

/**
 * Returns text unchanged, and escapes only unprintable bytes in binary data. A hex dump would let secrets
 * escape redaction.
 */
export function bytesText(bytes: Buffer): string {
  const escape = (byte: string): string => `\\x${byte.charCodeAt(0).toString(16).padStart(2, "0")}`;
  return asText(bytes) ?? bytes.toString("latin1", 0, KEPT_BYTES).replaceAll(/[^ -~\r\n]/g, escape);
}

/** Whether a part of a path or key looks like a name that a programmer chose. */
export const isWord = (part: string): boolean =>
  /^(?:[a-z_.-]{0,30}|(?:[A-Z]?[a-z]{2,12}){1,4}|v\d+|oauth2)$/.test(part);

export class Body {
  private readonly chunks: Buffer[] = [];
  private length = 0;

  add(bytes: Buffer): void {
    if (this.length <= KEPT_BYTES)
      this.chunks.push(bytes.length > KEPT_BYTES ? bytes.subarray(0, KEPT_BYTES + 1) : bytes);
    this.length += bytes.length;
  }

  get bytes(): Buffer {
    return this.chunks.length === 1 ? (this.chunks[0] as Buffer) : Buffer.concat(this.chunks);
  }
}

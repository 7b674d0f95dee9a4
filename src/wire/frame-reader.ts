import { checksumOf } from "./checksum.ts";
import { latin1Text } from "./interned.ts";
import { WireError } from "./wire-error.ts";

/** Reads what a `FrameWriter` wrote. On invalid input, every method throws `WireError` and nothing else. */
export interface FrameReader {
  /** Starts on a frame: checks its size and its checksum. */
  open(frame: Uint8Array): void;
  byte(): number;
  flag(): boolean;
  varint(): number;
  float64(): number;
  text(): string;
  /** If the next bytes equal these, skips them and returns true. Otherwise skips nothing. */
  skips(bytes: Uint8Array): boolean;
  /** Returns a copy of the bytes read since `remaining()` had this value. */
  since(remaining: number): Uint8Array;
  close(): void;
  /** Returns the number of unread bytes, which bounds any valid item count. */
  remaining(): number;
}

const CHECKSUM_BYTES = 4;
const NO_BYTES = new Uint8Array(0);
// All readers share the decoder and the scratch buffer, which are costly to create and keep no state between
// uses.
/**
 * Invalid UTF-8 is an error and a byte order mark is kept, so that different bytes never decode to the same
 * string.
 */
const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const scratch = new DataView(new ArrayBuffer(8));

class CheckedReader implements FrameReader {
  private frame: Uint8Array = NO_BYTES;
  private position = 0;
  private end = 0;
  private readonly frameBytesMax: number;

  constructor(frameBytesMax: number) {
    this.frameBytesMax = frameBytesMax;
  }

  open(frame: Uint8Array): void {
    const end = frame.length - CHECKSUM_BYTES;
    if (end < 0 || frame.length > this.frameBytesMax) throw wrongSize(frame.length, this.frameBytesMax);
    const checksum =
      ((frame[end] as number) |
        ((frame[end + 1] as number) << 8) |
        ((frame[end + 2] as number) << 16) |
        ((frame[end + 3] as number) << 24)) >>>
      0;
    if (checksum !== checksumOf(frame, 0, end))
      throw new WireError("checksum", "the checksum does not match");
    this.frame = frame;
    this.position = 0;
    this.end = end;
  }

  byte(): number {
    if (this.position >= this.end) throw truncated();
    return this.frame[this.position++] as number;
  }

  flag(): boolean {
    const value = this.byte();
    if (value > 1) throw new WireError("malformed", `a flag of ${value}`);
    return value === 1;
  }

  varint(): number {
    let byte = this.byte();
    if (byte < 0x80) return byte;
    let value = byte & 0x7f;
    let scale = 0x80;
    for (;;) {
      byte = this.byte();
      value += (byte & 0x7f) * scale;
      // The comparison is negated to catch NaN, which results from a very long run of zeros.
      if (!(value <= Number.MAX_SAFE_INTEGER)) throw new WireError("malformed", "a number above 2^53 - 1");
      if (byte < 0x80) return value;
      scale *= 0x80;
    }
  }

  float64(): number {
    if (this.position + 8 > this.end) throw truncated();
    for (let index = 0; index < 8; index++) {
      scratch.setUint8(index, this.frame[this.position + index] as number);
    }
    this.position += 8;
    return scratch.getFloat64(0, true);
  }

  text(): string {
    const header = this.varint();
    const length = Math.floor(header / 2);
    const start = this.position;
    const end = start + length;
    if (end > this.end) throw truncated();
    this.position = end;
    if (header % 2 === 1) return this.decodeUtf8(start, end);
    return latin1Text(this.frame, start, end);
  }

  skips(bytes: Uint8Array): boolean {
    const { frame, position } = this;
    const { length } = bytes;
    if (position + length > this.end) return false;
    for (let index = 0; index < length; index++) {
      if (frame[position + index] !== bytes[index]) return false;
    }
    this.position = position + length;
    return true;
  }

  since(remaining: number): Uint8Array {
    return Uint8Array.prototype.slice.call(this.frame, this.end - remaining, this.position);
  }

  close(): void {
    if (this.position !== this.end) {
      throw new WireError("malformed", `${this.end - this.position} bytes after the end of the message`);
    }
    // Release the frame for garbage collection.
    this.frame = NO_BYTES;
  }

  remaining(): number {
    return this.end - this.position;
  }

  private decodeUtf8(start: number, end: number): string {
    try {
      return utf8.decode(this.frame.subarray(start, end));
    } catch {
      throw new WireError("malformed", "a text that is not UTF-8");
    }
  }
}

/**
 * This is a separate function because V8 would otherwise convert every frame's size to a string in `open`.
 */
function wrongSize(bytes: number, bytesMax: number): WireError {
  return bytes > bytesMax
    ? new WireError("too-large", `a frame of ${bytes} bytes; at most ${bytesMax}`)
    : new WireError("truncated", `a frame of ${bytes} bytes has no checksum`);
}

function truncated(): WireError {
  return new WireError("truncated", "the frame ends within a field");
}

export function createFrameReader(frameBytesMax: number): FrameReader {
  return new CheckedReader(frameBytesMax);
}

/**
 * Parses commands from a connection's bytes, which arrive in chunks of any size. Complete arguments are
 * consumed immediately, so nothing is parsed twice, and at most one incomplete argument is buffered.
 */
import { isAscii } from "node:buffer";
import { WORD_OVERHEAD_BYTES } from "../input-sizes.ts";
import { bufferOf, type Text, textOf } from "../text.ts";
import { splitInline } from "./inline.ts";
import { ProtocolError } from "./protocol-error.ts";

export interface Request {
  readonly words: readonly Text[];
  /**
   * The total size of the arguments that were discarded for being too long, or 0 if the request is complete.
   */
  readonly droppedBytes: number;
}

export interface RequestLimits {
  /**
   * Longer arguments are dropped, and so are those that would make a command longer than `commandBytesMax`.
   */
  readonly wordBytesMax: number;
  readonly commandBytesMax: number;
}

/** The stricter request limits for a client that has not authenticated yet. */
const UNAUTHENTICATED = { wordsMax: 10, wordBytesMax: 16_384 };
const WORDS_MAX = 1_048_576;
/** A declared argument length above this is a protocol error. */
const ANNOUNCED_BYTES_MAX = 536_870_912;
const LINE_BYTES_MAX = 65_536;
/** Up to this many bytes, a JavaScript loop is faster than a native Buffer method. */
const SHORT_BYTES = 12;

/**
 * The approximate memory overhead of each buffered chunk. It matters because a client may send one byte at a
 * time.
 */
const PIECE_OVERHEAD_BYTES = 256;

const STAR = 42;
const DOLLAR = 36;
const CR = 13;
const LF = 10;
const MINUS = 45;
const ZERO = 48;

export class RequestReader {
  /** Whether the client has authenticated or needs no password, which lifts the stricter request limits. */
  isTrusted = false;
  private readonly limits: RequestLimits;
  private readonly take: (request: Request) => void;
  private rest: Buffer[] = [];
  private restBytes = 0;
  /** The number of buffered bytes needed before parsing can continue. */
  private needed = 1;
  private words: Text[] = [];
  private wordsLeft = 0;
  private heldBytes = 0;
  private droppedBytes = 0;
  /** The length of the argument that is being read; -1 before it is known. */
  private length = -1;
  private skipBytes = 0;
  private lastName = "";

  constructor(limits: RequestLimits, take: (request: Request) => void) {
    this.limits = limits;
    this.take = take;
  }

  /** For a partly received command: the bytes not yet parsed, and the bytes of its arguments so far. */
  get buffers(): { readonly unread: number; readonly words: number } {
    return { unread: this.restBytes, words: this.heldBytes };
  }

  get bytes(): number {
    const { words, rest } = this;
    // Subtract the announced length of the argument that is still arriving, which `heldBytes` includes.
    const wordBytes = this.heldBytes - Math.max(0, this.length) + WORD_OVERHEAD_BYTES * words.length;
    return wordBytes + this.restBytes + PIECE_OVERHEAD_BYTES * rest.length;
  }

  /** @throws ProtocolError for invalid input, after which the rest of the stream cannot be parsed */
  read(bytes: Uint8Array): void {
    let data = bufferOf(bytes);
    if (this.restBytes > 0) {
      this.rest.push(data);
      this.restBytes += data.length;
      if (this.restBytes < this.needed) return;
      data = Buffer.concat(this.rest);
    }
    const end = this.readAll(data);
    const hadRest = this.restBytes > 0;
    this.restBytes = data.length - end;
    if (this.restBytes > 0) {
      // Copy a short remainder, because a view would keep the whole buffer alive.
      this.rest = [this.restBytes < end ? Buffer.from(data.subarray(end)) : data.subarray(end)];
    } else if (hadRest) this.rest = [];
  }

  /** @returns the offset of the first byte that was not consumed */
  private readAll(data: Buffer): number {
    const isPlain = isAscii(data);
    let at = 0;
    for (;;) {
      if (this.skipBytes > 0) {
        const skipped = Math.min(this.skipBytes, data.length - at);
        this.skipBytes -= skipped;
        at += skipped;
        if (this.skipBytes > 0) return at;
        this.endWord("");
      }
      if (at >= data.length) return this.wait(at, 1);
      if (this.length >= 0) {
        const end = at + this.length;
        if (end + 2 > data.length) return this.wait(at, this.length + 2);
        this.endWord(isPlain ? this.plainWord(data, at, end) : textOf(data.subarray(at, end)));
        at = end + 2;
        continue;
      }
      const end = lineEndIn(data, at);
      if (end < 0) {
        if (data.length - at > LINE_BYTES_MAX) throw this.tooLong();
        return this.wait(at, data.length - at + 1);
      }
      this.readLine(data, at, end);
      at = end + 1;
    }
  }

  /**
   * Decodes an ASCII word. A repeated command name reuses the last string, which is cheaper than creating and
   * hashing a new one.
   */
  private plainWord(data: Buffer, start: number, end: number): string {
    if (this.words.length > 0 || end - start > SHORT_BYTES) return data.toString("latin1", start, end);
    const { lastName } = this;
    let isSame = lastName.length === end - start;
    for (let at = start; isSame && at < end; at++) isSame = data[at] === lastName.charCodeAt(at - start);
    return isSame ? lastName : (this.lastName = data.toString("latin1", start, end));
  }

  private wait(at: number, needed: number): number {
    this.needed = needed;
    return at;
  }

  private readLine(data: Buffer, at: number, end: number): void {
    const first = data[at];
    if (this.wordsLeft > 0) {
      if (first !== DOLLAR) {
        throw new ProtocolError(`expected '$', got '${String.fromCharCode(first as number)}'`);
      }
      this.beginWord(numberIn(data, at + 1, end));
    } else if (first === STAR) {
      const count = numberIn(data, at + 1, end);
      if (Number.isNaN(count) || count > WORDS_MAX) throw new ProtocolError("invalid multibulk length");
      if (!this.isTrusted && count > UNAUTHENTICATED.wordsMax) {
        throw new ProtocolError("unauthenticated multibulk length");
      }
      this.wordsLeft = Math.max(0, count);
    } else {
      const words = splitInline(data.subarray(at, end));
      if (words.length > 0) this.take({ words, droppedBytes: 0 });
    }
  }

  private beginWord(length: number): void {
    if (!(length >= 0 && length <= ANNOUNCED_BYTES_MAX)) throw new ProtocolError("invalid bulk length");
    if (!this.isTrusted && length > UNAUTHENTICATED.wordBytesMax) {
      throw new ProtocolError("unauthenticated bulk length");
    }
    const { wordBytesMax, commandBytesMax } = this.limits;
    if (length > wordBytesMax || this.heldBytes + length > commandBytesMax) {
      this.droppedBytes += length;
      this.skipBytes = length + 2;
    } else {
      this.heldBytes += length;
      this.length = length;
    }
  }

  private endWord(word: Text): void {
    this.length = -1;
    this.words.push(word);
    if (--this.wordsLeft > 0) return;
    const { words, droppedBytes } = this;
    this.words = [];
    this.heldBytes = 0;
    this.droppedBytes = 0;
    this.take({ words, droppedBytes });
  }

  private tooLong(): ProtocolError {
    return new ProtocolError(this.wordsLeft > 0 ? "too big bulk count string" : "too big inline request");
  }
}

/** Returns the offset of the next line feed, or -1 if the line is incomplete. */
function lineEndIn(data: Buffer, start: number): number {
  const near = Math.min(data.length, start + SHORT_BYTES);
  for (let at = start; at < near; at++) if (data[at] === LF) return at;
  return data.indexOf(LF, near);
}

/** Parses a decimal integer, or returns NaN if the line is not one. */
function numberIn(data: Buffer, start: number, lineEnd: number): number {
  const end = data[lineEnd - 1] === CR ? lineEnd - 1 : lineEnd;
  const isNegative = data[start] === MINUS;
  let at = isNegative ? start + 1 : start;
  if (at === end || end - at > 15) return Number.NaN;
  let value = 0;
  for (; at < end; at++) {
    const digit = (data[at] as number) - ZERO;
    if (digit < 0 || digit > 9) return Number.NaN;
    value = value * 10 + digit;
  }
  return isNegative ? -value : value;
}

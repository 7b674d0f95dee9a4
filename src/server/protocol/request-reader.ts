/**
 * Commands from the bytes of a connection, which come in pieces of any size. What is complete is taken at once, so nothing is
 * looked at twice, and no more is held than one argument that is still on its way.
 */
import { isAscii } from "node:buffer";
import { WORD_OVERHEAD_BYTES } from "../input-sizes.ts";
import { bufferOf, type Text, textOf } from "../text.ts";
import { splitInline } from "./inline.ts";
import { ProtocolError } from "./protocol-error.ts";

export interface Request {
  /** The name of the command and its arguments. */
  readonly words: readonly Text[];
  /** What of it was too long was dropped when it came: how many bytes it had. 0 if all is there. */
  readonly droppedBytes: number;
}

export interface RequestLimits {
  /** Longer arguments are dropped, and so are those that would make a command longer than `commandBytesMax`. */
  readonly wordBytesMax: number;
  readonly commandBytesMax: number;
}

/** Before it has shown a password, a client is taken for a stranger. */
const STRANGER = { wordsMax: 10, wordBytesMax: 16_384 };
const WORDS_MAX = 1_048_576;
/** No client may announce more. */
const ANNOUNCED_BYTES_MAX = 536_870_912;
const LINE_BYTES_MAX = 65_536;
/** For so few bytes a loop is faster than a call into Node.js. */
const SHORT_BYTES = 12;

/** The approximate size of the objects around a piece. A client may send one byte at a time. */
const PIECE_OVERHEAD_BYTES = 256;

const STAR = 42;
const DOLLAR = 36;
const CR = 13;
const LF = 10;
const MINUS = 45;
const ZERO = 48;

export class RequestReader {
  /** Whether the client may send much. */
  isTrusted = false;
  private readonly limits: RequestLimits;
  private readonly take: (request: Request) => void;
  /** What is left of the bytes before, in pieces. */
  private rest: Buffer[] = [];
  private restBytes = 0;
  /** Nothing can be done with fewer bytes. */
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

  /** Of a command that is not whole, in bytes: what was not read yet, and its words. */
  get buffers(): { readonly unread: number; readonly words: number } {
    return { unread: this.restBytes, words: this.heldBytes };
  }

  /** The memory that the unfinished command takes. */
  get bytes(): number {
    const { words, rest } = this;
    // `heldBytes` includes the announced length of the argument that is still arriving.
    const wordBytes = this.heldBytes - Math.max(0, this.length) + WORD_OVERHEAD_BYTES * words.length;
    return wordBytes + this.restBytes + PIECE_OVERHEAD_BYTES * rest.length;
  }

  /** @throws ProtocolError: whatever comes after it means nothing */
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
      // A short rest is copied, because a view would keep all of the data alive.
      this.rest = [this.restBytes < end ? Buffer.from(data.subarray(end)) : data.subarray(end)];
    } else if (hadRest) this.rest = [];
  }

  /** @returns up to where it was read */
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

  /** Commands tend to repeat, and comparing a few bytes is cheaper than making a string and hashing it. */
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
      if (!this.isTrusted && count > STRANGER.wordsMax) {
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
    if (!this.isTrusted && length > STRANGER.wordBytesMax) {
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

/** -1 if the line is not whole. */
function lineEndIn(data: Buffer, start: number): number {
  const near = Math.min(data.length, start + SHORT_BYTES);
  for (let at = start; at < near; at++) if (data[at] === LF) return at;
  return data.indexOf(LF, near);
}

/** NaN for what is no whole number. */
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

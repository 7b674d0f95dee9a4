/** Encodes replies as RESP and buffers them, so that several replies can be sent in one socket write. */
import { bufferOf, bytesOf, type Text } from "../text.ts";
import {
  Decimal,
  Failure,
  Members,
  NO_LIST,
  OK,
  PairList,
  Pairs,
  Push,
  type Reply,
  Several,
  Verbatim,
} from "./reply.ts";

export type ProtocolVersion = 2 | 3;

/** A longer string is kept as a separate buffer instead of being copied into the joined output. */
const JOINED_LENGTH_MAX = 16_384;
/**
 * Output beyond this size is flushed even in the middle of a reply, which could exceed the maximum string
 * length.
 */
const FLUSH_BYTES = 65_536;

export class ReplyWriter {
  protocol: ProtocolVersion = 2;
  private readonly parts: Buffer[] = [];
  private partBytes = 0;
  /** The output after the buffers in `parts`, as a Latin-1 string with one character per byte. */
  private text = "";
  private readonly flush: (() => void) | undefined;

  /** @param flush called to take the output whenever `FLUSH_BYTES` have accumulated */
  constructor(flush?: () => void) {
    this.flush = flush;
  }

  get size(): number {
    return this.partBytes + this.text.length;
  }

  take(): Uint8Array {
    return this.parts.length === 0 ? this.takeText() : Buffer.concat(this.takeParts());
  }

  /** The same bytes as `take`, without copying long values. */
  takeParts(): Buffer[] {
    this.partBytes = 0;
    return [...this.parts.splice(0), this.takeText()];
  }

  write(reply: Reply): void {
    if (reply === OK) this.text += "+OK\r\n";
    else if (typeof reply === "string" || reply instanceof Uint8Array) this.writeText(reply);
    else if (typeof reply === "number" || typeof reply === "bigint") this.text += `:${reply}\r\n`;
    else if (typeof reply === "boolean")
      this.text += this.protocol === 3 ? `#${reply ? "t" : "f"}\r\n` : `:${+reply}\r\n`;
    else if (reply instanceof Decimal) this.writeDecimal(reply);
    else if (reply instanceof Verbatim) this.writeVerbatim(reply);
    else if (reply === null) this.text += this.protocol === 3 ? "_\r\n" : "$-1\r\n";
    else if (reply instanceof Failure) this.writeFailure(reply);
    else if (reply instanceof PairList && this.protocol === 3) this.writeList("*", reply.entries);
    else if (reply instanceof Pairs) this.writePairs(reply);
    else if (reply instanceof Members) this.writeList(this.protocol === 3 ? "~" : "*", reply.members);
    else if (reply instanceof Push) this.writeList(this.protocol === 3 ? ">" : "*", reply.parts);
    else if (reply instanceof Several) for (const each of reply.replies) this.write(each);
    else if (reply === NO_LIST) this.text += this.protocol === 3 ? "_\r\n" : "*-1\r\n";
    else if ("status" in reply) this.text += `+${byBytes(reply.status)}\r\n`;
    else this.writeList("*", reply);
    if (this.size >= FLUSH_BYTES) this.flush?.();
  }

  private takeText(): Buffer {
    const bytes = Buffer.from(this.text, "latin1");
    this.text = "";
    return bytes;
  }

  private writeDecimal({ text, isWhole }: Decimal): void {
    if (this.protocol === 3) this.text += `${isWhole ? "(" : ","}${text}\r\n`;
    else this.writeText(text);
  }

  private writeVerbatim({ form, text }: Verbatim): void {
    if (this.protocol === 2) this.writeText(text);
    else {
      const content = `${form}:${bytesOf(text).toString("latin1")}`;
      this.text += `=${content.length}\r\n${content}\r\n`;
    }
  }

  private writeText(text: Text): void {
    if (typeof text === "string") {
      const bytes = Buffer.byteLength(text);
      const isPlain = bytes === text.length;
      if (isPlain && bytes <= JOINED_LENGTH_MAX) {
        this.text += `$${bytes}\r\n${text}\r\n`;
        return;
      }
      this.writeBytes(Buffer.from(text, isPlain ? "latin1" : "utf8"));
    } else this.writeBytes(bufferOf(text));
  }

  private writeBytes(bytes: Buffer): void {
    if (bytes.length <= JOINED_LENGTH_MAX) {
      this.text += `$${bytes.length}\r\n${bytes.toString("latin1")}\r\n`;
      return;
    }
    const before = Buffer.from(`${this.text}$${bytes.length}\r\n`, "latin1");
    this.parts.push(before, bytes);
    this.partBytes += before.length + bytes.length;
    this.text = "\r\n";
  }

  /** Writes an error reply. Line breaks are replaced, because a RESP error must be a single line. */
  private writeFailure({ message }: Failure): void {
    this.text += `-${byBytes(message.replaceAll(/[\r\n]+/g, " "))}\r\n`;
  }

  private writePairs({ entries }: Pairs): void {
    this.text += this.protocol === 3 ? `%${entries.length}\r\n` : `*${entries.length * 2}\r\n`;
    for (const [name, value] of entries) {
      this.write(name);
      this.write(value);
    }
  }

  private writeList(mark: string, parts: readonly Reply[]): void {
    this.text += `${mark}${parts.length}\r\n`;
    for (const part of parts) this.write(part);
  }
}

/** Encodes the text as UTF-8, and returns a string with one character per byte. */
function byBytes(text: string): string {
  return Buffer.from(text).toString("latin1");
}

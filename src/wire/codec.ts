/**
 * The binary form of the messages: `version, epoch, type, sender's life, request number, ...fields,
 * checksum`. The epoch is that of the configuration in which the sender was; everything but membership depends on it.
 *
 * A release that changes a message adds a format, and keeps the one before for peers that know no other; see
 * `header.ts` for how they find out.
 *
 * Written by hand because a node decodes and encodes a message for every step it takes. Decoding trusts
 * nothing: whatever the bytes, it gives a message or throws `WireError`.
 */
import { InvalidArgumentError } from "../base/errors.ts";
import { createFrameReader, type FrameReader } from "./frame-reader.ts";
import { type FrameWriter, frameWriter } from "./frame-writer.ts";
import { furtherVersions, writeHeader } from "./header.ts";
import type { Message } from "../base/messages.ts";
import { readMessage } from "./read-message.ts";
import { WireError } from "./wire-error.ts";
import { writeMessage } from "./write-message.ts";

/** One version of what stands behind the header. */
export interface WireFormat {
  readonly version: number;
  write(writer: FrameWriter, message: Message): void;
  /** Throws `WireError`. */
  read(reader: FrameReader): Message;
}

/** The latest. */
export const WIRE_VERSION = 2;

/** What this release speaks: the oldest first, each one version above the one before. */
export const WIRE_FORMATS: readonly WireFormat[] = [
  { version: WIRE_VERSION, write: writeMessage, read: readMessage },
];

export interface Codec {
  /**
   * @param epoch of the configuration in which the sender is; the first one by default
   * @param version that the receiver speaks, as `spoken` has returned; the oldest by default, which every receiver does
   */
  encode(message: Message, epoch?: number, version?: number): Uint8Array;
  /** Throws `WireError`. Texts of the message may share memory with each other, never with the frame. */
  decode(frame: Uint8Array): Message;
  /** The epoch of the frame that was decoded last. */
  readonly epoch: number;
  /** The latest version that both its sender and this node speak. */
  readonly spoken: number;
}

export interface CodecOptions {
  /** Longer frames are refused unread. */
  readonly frameBytesMax: number;
  /** The oldest first, each one version above the one before; those of this release by default. */
  readonly formats?: readonly WireFormat[] | undefined;
}

/** @throws InvalidArgumentError without the bound of its frames */
export function createCodec(options: CodecOptions): Codec {
  if (typeof options?.frameBytesMax !== "number") {
    const problem = "option frameBytesMax: expected the most bytes that a frame may have";
    throw new InvalidArgumentError("invalid-options", problem);
  }
  return new BinaryCodec(createFrameReader(options.frameBytesMax), options.formats ?? WIRE_FORMATS);
}

/** A class, since it has a property that changes: as an accessor of a literal that would cost a shape for each codec. */
class BinaryCodec implements Codec {
  epoch = 1;
  spoken: number;
  private readonly reader: FrameReader;
  private readonly formats: readonly WireFormat[];
  private readonly oldest: number;
  private readonly latest: number;

  constructor(reader: FrameReader, formats: readonly WireFormat[]) {
    this.reader = reader;
    this.formats = formats;
    this.oldest = (formats[0] as WireFormat).version;
    this.latest = this.oldest + formats.length - 1;
    this.spoken = this.oldest;
  }

  encode(message: Message, epoch = 1, version = this.oldest): Uint8Array {
    frameWriter.begin();
    writeHeader(frameWriter, version, epoch, this.latest - version);
    this.formatOf(version).write(frameWriter, message);
    return frameWriter.end();
  }

  decode(frame: Uint8Array): Message {
    const { reader, oldest, latest } = this;
    reader.open(frame);
    const version = reader.byte();
    const before = reader.remaining();
    const epoch = reader.varint();
    const further = furtherVersions(epoch, before - reader.remaining());
    if (version < oldest || version > latest) throw this.unknownVersion(version, further);
    const message = this.formatOf(version).read(reader);
    reader.close();
    this.epoch = epoch;
    this.spoken = Math.min(latest, version + further);
    return message;
  }

  private unknownVersion(version: number, further: number): WireError {
    const { oldest, latest } = this;
    const own = oldest === latest ? oldest : `${oldest} to ${latest}`;
    const isCurable = version < oldest && version + further >= oldest;
    return new WireError("version", `wire version ${version}; this node speaks ${own}`, isCurable);
  }

  private formatOf(version: number): WireFormat {
    return this.formats[version - this.oldest] as WireFormat;
  }
}

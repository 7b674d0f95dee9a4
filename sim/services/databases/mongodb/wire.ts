/** Reads and writes MongoDB wire messages, leaving their BSON documents as raw bytes. */
import type { Input, Reading } from "../../../engine/wire/input.ts";

export const OP_MSG = 2013;
/** The combined size of the message header, the flags, and the first section's kind byte. */
export const HEAD_BYTES = 21;

export function* readMongodb(input: Input): Reading<Buffer> {
  return yield* input.take((yield* input.peek(4)).readInt32LE());
}

/** @param documents the documents of an `insert`, which are sent in a separate section */
export function opMsg(command: Uint8Array, documents: readonly Uint8Array[] = []): Buffer {
  const section = documents.length === 0 ? [] : [Buffer.from("\x01\0\0\0\0documents\0"), ...documents];
  const message = Buffer.concat([Buffer.alloc(HEAD_BYTES), command, ...section]);
  const lengthAt = HEAD_BYTES + command.length + 1;
  if (section.length > 0) message.writeInt32LE(message.length - lengthAt, lengthAt);
  message.writeInt32LE(message.length);
  message.writeInt32LE(OP_MSG, 12);
  return message;
}

/** The messages of MongoDB, whose documents are left as bytes. */
import type { Input, Reading } from "../../engine/wire/input.ts";

export const OP_MSG = 2013;
/** The header, the flags, and the kind of the first section. */
export const HEAD_BYTES = 21;

export function* readMongodb(input: Input): Reading<Buffer> {
  return yield* input.take((yield* input.peek(4)).readInt32LE());
}

/** @param documents those of an `insert`, in a section of their own */
export function opMsg(command: Uint8Array, documents: readonly Uint8Array[] = []): Buffer {
  const section = documents.length === 0 ? [] : [Buffer.from("\x01\0\0\0\0documents\0"), ...documents];
  const message = Buffer.concat([Buffer.alloc(HEAD_BYTES), command, ...section]);
  const lengthAt = HEAD_BYTES + command.length + 1;
  if (section.length > 0) message.writeInt32LE(message.length - lengthAt, lengthAt);
  message.writeInt32LE(message.length);
  message.writeInt32LE(OP_MSG, 12);
  return message;
}

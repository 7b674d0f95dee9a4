/**
 * Reads and writes MongoDB wire messages. It needs no BSON library, since `record` loads it into the user's
 * processes.
 */
import { inflateSync } from "node:zlib";
import { Fields, type Input, type Reading } from "../../../engine/wire/input.ts";

/** The operation codes in a message's header. */
export const OP = { reply: 1, query: 2004, compressed: 2012, message: 2013 };
export const FLAG = { checksum: 1, moreToCome: 2 };
export const HEADER_BYTES = 16;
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
  message.writeInt32LE(OP.message, 12);
  return message;
}

/**
 * The command name follows the message header, the document length (4 bytes) and the first field's type (1
 * byte).
 */
export const COMMAND_NAME_AT = HEAD_BYTES + 4 + 1;

export const opOf = (message: Buffer): number => message.readInt32LE(12);

/** Whether the bytes are exactly one uncompressed `OP_MSG`. */
export const isOneOpMsg = (bytes: Buffer): boolean =>
  bytes.length > COMMAND_NAME_AT && bytes.readInt32LE() === bytes.length && opOf(bytes) === OP.message;

/**
 * Returns the message inside an `OP_COMPRESSED`, or any other message unchanged. @throws unless it uses zlib
 * or no compression
 */
export function uncompressed(message: Buffer): Buffer {
  if (opOf(message) !== OP.compressed) return message;
  const rest = message.subarray(25);
  return Buffer.concat([
    message.subarray(0, 12),
    message.subarray(16, 20),
    message[24] === 0 ? rest : inflateSync(rest),
  ]);
}

interface ParsedMessage<Document> {
  readonly flags: number;
  /** The database and collection that an `OP_QUERY` names. */
  readonly namespace?: string | undefined;
  readonly body: Document;
  /** The lists of documents that an `OP_MSG` sends separately from its body, by field name. */
  readonly sequences: Record<string, Document[]>;
}

/** Parses an `OP_MSG`, `OP_QUERY` or `OP_REPLY`. @param decode converts each BSON document */
export function parseMessage<Document>(
  message: Buffer,
  decode: (bytes: Buffer) => Document,
): ParsedMessage<Document> {
  const documentIn = (fields: Fields): Document => decode(fields.take(fields.rest.readInt32LE()));
  const fields = new Fields(message.subarray(HEADER_BYTES));
  const flags = fields.take(4).readInt32LE();
  if (opOf(message) !== OP.message) {
    const namespace = opOf(message) === OP.query ? fields.text() : undefined;
    fields.take(opOf(message) === OP.reply ? 16 : 8);
    return { flags: 0, namespace, body: documentIn(fields), sequences: {} };
  }
  let body: Document | undefined;
  const sequences: Record<string, Document[]> = {};
  while (fields.rest.length > (flags & FLAG.checksum ? 4 : 0)) {
    if (fields.byte() === 0) body = documentIn(fields);
    else {
      const sequence = new Fields(fields.take(fields.rest.readInt32LE()).subarray(4));
      const list: Document[] = (sequences[sequence.text()] = []);
      while (sequence.rest.length > 0) list.push(documentIn(sequence));
    }
  }
  if (body === undefined) throw new RangeError("the message has no body");
  return { flags, body, sequences };
}

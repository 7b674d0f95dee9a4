/**
 * Decodes gRPC over HTTP/2. No schema is available, so fields are shown by number, as with
 * `protoc --decode_raw`.
 */
import { unescape } from "node:querystring";
import type { CallAnswer } from "../../../engine/contract/call.ts";
import type { Request } from "../../wire/decoder.ts";
import { Fields } from "../../../engine/wire/input.ts";
import { asText, bytesText } from "../../wire/values.ts";
import { type HttpMessage, unpacked } from "./http-messages.ts";

const STATUSES =
  `OK CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND ALREADY_EXISTS PERMISSION_DENIED
  RESOURCE_EXHAUSTED FAILED_PRECONDITION ABORTED OUT_OF_RANGE UNIMPLEMENTED INTERNAL UNAVAILABLE DATA_LOSS
  UNAUTHENTICATED`.split(/\s+/);
const PREFIX_BYTES = 5;

export const isGrpc = (message: HttpMessage): boolean =>
  message.get("content-type").startsWith("application/grpc");

export function grpcRequest(message: HttpMessage): Request {
  const [kind, body] = [message.get(":path").slice(1), messagesText(message)];
  const service = [kind.slice(0, kind.indexOf("/"))];
  const isRead = /\/(?:Get|BatchGet|List|Search|Find|Read|Watch)(?![a-z])/.test(kind);
  const access = isRead ? { reads: service, writes: [] } : { reads: [], writes: service };
  return { protocol: "grpc", kind, summary: `${kind} ${body}`, headers: message.headers, body, access };
}

export function grpcAnswer(message: HttpMessage): CallAnswer {
  const [code, body] = [Number(message.get("grpc-status")), messagesText(message)];
  const status = STATUSES[code] ?? String(code);
  const summary = `${status} ${code === 0 ? body : unescape(message.get("grpc-message"))}`;
  return { status, isError: code !== 0, summary, headers: message.headers, body };
}

function messagesText(message: HttpMessage): string {
  const texts: string[] = [];
  for (let rest = message.body.bytes; rest.length >= PREFIX_BYTES;) {
    const bytes = rest.subarray(PREFIX_BYTES, PREFIX_BYTES + rest.readUInt32BE(1));
    texts.push(protobufText(rest[0] === 1 ? unpacked(bytes, message.get("grpc-encoding")) : bytes));
    rest = rest.subarray(PREFIX_BYTES + bytes.length);
  }
  return texts.join("\n");
}

function protobufText(bytes: Buffer): string {
  const fields = new Fields(bytes);
  const texts: string[] = [];
  try {
    while (fields.rest.length > 0) {
      const tag = Number(varint(fields));
      texts.push(`${tag >>> 3}: ${fieldText(fields, tag & 7)}`);
    }
    return `{${texts.join(", ")}}`;
  } catch {
    return bytesText(bytes);
  }
}

function fieldText(fields: Fields, wireType: number): string {
  if (wireType === 0) return String(BigInt.asIntN(64, varint(fields)));
  if (wireType === 1) return `0x${fields.take(8).readBigUInt64LE().toString(16)}`;
  if (wireType === 5) return `0x${fields.take(4).readUInt32LE().toString(16)}`;
  if (wireType !== 2) throw new RangeError(`${wireType} is not a wire type`);
  const bytes = fields.take(Number(varint(fields)));
  const text = asText(bytes);
  return text === null ? protobufText(bytes) : JSON.stringify(text);
}

function varint(fields: Fields): bigint {
  const byte = fields.byte();
  return byte < 0x80 ? BigInt(byte) : BigInt(byte & 0x7f) | (varint(fields) << 7n);
}

import { crc32 } from "node:zlib";

/** A UDP datagram in transit between simulated machines. */
export interface Packet {
  readonly from: { readonly address: string; readonly port: number };
  readonly to: { readonly address: string; readonly port: number };
  readonly bytes: Uint8Array;
}

/** The header holds two 16-bit ports, two 16-bit address lengths and a CRC-32 of the rest of the packet. */
const HEAD_BYTES = 12;
const SUM_AT = 8;

export function encodePacket({ from, to, bytes }: Packet): Uint8Array {
  const addresses = Buffer.from(from.address + to.address, "latin1");
  const head = Buffer.alloc(HEAD_BYTES);
  head.writeUInt16BE(from.port, 0);
  head.writeUInt16BE(to.port, 2);
  head.writeUInt16BE(from.address.length, 4);
  head.writeUInt16BE(addresses.length, 6);
  const frame = Buffer.concat([head, addresses, bytes]);
  frame.writeUInt32BE(sumOf(frame), SUM_AT);
  return frame;
}

function sumOf(frame: Buffer): number {
  return crc32(frame.subarray(HEAD_BYTES), crc32(frame.subarray(0, SUM_AT)));
}

/** @returns null if the checksum is wrong, because an operating system drops corrupted datagrams */
export function decodePacket(frame: Uint8Array): Packet | null {
  const buffer = Buffer.from(frame);
  if (buffer.readUInt32BE(SUM_AT) !== sumOf(buffer)) return null;
  const [fromEnd, end] = [buffer.readUInt16BE(4), buffer.readUInt16BE(6)];
  const addresses = buffer.toString("latin1", HEAD_BYTES, HEAD_BYTES + end);
  return {
    from: { address: addresses.slice(0, fromEnd), port: buffer.readUInt16BE(0) },
    to: { address: addresses.slice(fromEnd), port: buffer.readUInt16BE(2) },
    bytes: buffer.subarray(HEAD_BYTES + end),
  };
}

const CHARACTERS_SHOWN = 80;

/** Summarizes a packet for display in a trace. */
export function describePacket(frame: Uint8Array): object {
  const packet = decodePacket(frame);
  if (packet === null) return { type: "datagram", isDamaged: true };
  const { from, to, bytes } = packet;
  const text = Buffer.from(bytes).toString("utf8");
  return { type: "datagram", from: from.port, to: to.port, text: text.slice(0, CHARACTERS_SHOWN) };
}

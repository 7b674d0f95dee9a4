import { expect, test } from "vitest";
import { decodePacket, describePacket, encodePacket } from "../../../sim/services/nodejs/datagrams/packet.ts";

const packet = {
  from: { address: "10.0.0.1", port: 50_000 },
  to: { address: "::1", port: 8125 },
  bytes: Buffer.from("requests:1|c"),
};

test("a datagram round-trips through encodePacket and decodePacket", () => {
  expect(decodePacket(encodePacket(packet))).toEqual(packet);
});

test("a datagram's description shows its ports and text", () => {
  expect(describePacket(encodePacket(packet))).toEqual({
    type: "datagram",
    from: 50_000,
    to: 8125,
    text: "requests:1|c",
  });
});

test("a datagram with a flipped bit is rejected and described as damaged", () => {
  const frame = encodePacket(packet);
  for (let at = 0; at < frame.length; at++) {
    const damaged = Uint8Array.from(frame, (byte, index) => (index === at ? byte ^ 1 : byte));
    expect(decodePacket(damaged)).toBeNull();
    expect(describePacket(damaged)).toEqual({ type: "datagram", isDamaged: true });
  }
});

import { expect, test } from "vitest";
import { ALL_FORMATS, wireFormatsOf } from "../../../sim/cache/adapter/cache-frames.ts";
import { createCodec, type Message, messageTypeOf } from "../../../src/index.ts";

const later = createCodec({ frameBytesMax: 1000, formats: ALL_FORMATS });

test("two releases exchange messages in wire version 2, and the older one rejects version 3", () => {
  const present = createCodec({ frameBytesMax: 1000 });
  const ping: Message = { type: "ping", incarnation: 1, request: 7 };
  expect(later.decode(present.encode(ping))).toEqual(ping);
  expect(later.spoken).toBe(2);
  expect(present.decode(later.encode(ping))).toEqual(ping);
  expect(present.spoken).toBe(2);
  const frame = later.encode(ping, 1, 3);
  expect([messageTypeOf(frame), later.decode(frame), later.spoken]).toEqual(["ping", ping, 3]);
  expect(() => present.decode(frame)).toThrow("wire version 3; this node speaks 2");
});

test("a test plan's setting selects which machines run the newer wire format", () => {
  const machines = ["n1", "n2", "n3", "n4"];
  const having = (thresholds: Record<string, number>) =>
    machines.filter((machine) => wireFormatsOf({ cluster: { machines } as never, thresholds }, machine));
  expect(having({ laterMessages: 1 })).toEqual(["n1", "n3"]);
  expect(having({ laterMessages: 3 })).toEqual(["n1"]);
  expect(having({})).toEqual([]);
});

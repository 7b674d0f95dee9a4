import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { DUMPS } from "../../../src/server/commands/dump.ts";
import { unpackLzf } from "../../../src/server/dumps/lzf.ts";
import { payloadOf, restoredFrom } from "../../../src/server/dumps/payload.ts";
import { bytesOf, textOf } from "../../../src/server/text.ts";

fc.configureGlobal({ seed: 20_251_122 });

const bytes = (hex: string): Uint8Array => Buffer.from(hex, "hex");

test.each([
  ["000576616c75650a0081f6c138c1aa9b6e", "value"],
  ["00c17fff0a001760822854808480", "-129"],
  ["00c2ffffff7f0a002c74e59ee02eada1", "2147483647"],
  ["00c30a405002616261e042010161620a00949d5f0eb1dea445", "ab".repeat(40)],
  ["00c3094047017878e03a000178790a00a40f4d34110d01ce", `${"x".repeat(70)}y`],
])("the DUMP payload %s from redis-server 7.0.15 is decoded", (payload, value) => {
  expect(restoredFrom(bytes(payload))).toEqual({ value });
});

test("a DUMP payload of a Redis list is rejected as an unsupported type", () => {
  expect(restoredFrom(bytes("120102090900000001000101ff0a0010828f9209b3f446"))).toEqual({ problem: "type" });
});

test.each([
  ["006120", 4],
  ["0061e0", 10],
  ["0061e001", 11],
])("LZF decompression rejects input that ends inside a back-reference: %s", (packed, length) => {
  expect(unpackLzf(bytes(packed), length)).toBeNull();
});

describe("a DUMP payload", () => {
  test("round-trips any binary or integer value", () => {
    const value = fc.oneof(
      fc.uint8Array({ maxLength: 20_000 }),
      fc.integer().map((number) => Buffer.from(`${number}`)),
    );
    fc.assert(
      fc.property(value, (given) => {
        expect(restoredFrom(payloadOf(textOf(given)))).toEqual({ value: textOf(given) });
      }),
    );
  });

  test("fails its checksum if any byte is changed", () => {
    const payload = bytesOf(payloadOf("some value"));
    for (let at = 0; at < payload.length; at++) {
      const changed = Buffer.from(payload);
      changed[at] = (changed[at] as number) ^ 1;
      expect(restoredFrom(changed)).toEqual({ problem: "checksum" });
    }
  });
});

test.each([
  ["IDLETIME -1", "ERR Invalid IDLETIME value, must be >= 0"],
  ["FREQ 256", "ERR Invalid FREQ value, must be >= 0 and <= 255"],
  ["FREQ 1 IDLETIME 1", "ERR syntax error"],
])("RESTORE rejects %s with the same error as Redis", (options, problem) => {
  const words = ["RESTORE", "k", "0", payloadOf("v"), ...options.split(" ")];
  expect(() => DUMPS["RESTORE"]?.plan(words, 0, () => 0)).toThrow(problem);
});

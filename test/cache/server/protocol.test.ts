import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { createGlob } from "../../../src/server/glob.ts";
import { decimalSumOf } from "../../../src/server/commands/numbers.ts";
import { ProtocolError } from "../../../src/server/protocol/protocol-error.ts";
import { Pairs, type Reply } from "../../../src/server/protocol/reply.ts";
import { ReplyWriter } from "../../../src/server/protocol/reply-writer.ts";
import { type Request, RequestReader } from "../../../src/server/protocol/request-reader.ts";
import { bytesOf, clientKeyOf, keyOf, textOf } from "../../../src/server/text.ts";
import { requestOf } from "../../support/raw-client.ts";
import { testProperty } from "../../support/property.ts";
import { anyCharacter } from "../../support/any-character.ts";

const LIMITS = { wordBytesMax: 1000, commandBytesMax: 2000 };
const seeded = { seed: 23 };
const bytes = fc.uint8Array({ maxLength: 40 });
/** Text, and bytes that are none. */
const word = fc.oneof(
  bytes,
  fc.string({ unit: anyCharacter, maxLength: 20 }).map((text) => new Uint8Array(Buffer.from(text))),
);

function createReader(isTrusted = true): { reader: RequestReader; requests: Request[] } {
  const requests: Request[] = [];
  const reader = new RequestReader(LIMITS, (request) => requests.push(request));
  reader.isTrusted = isTrusted;
  return { reader, requests };
}

describe("the RESP request reader", () => {
  const commands = fc.array(fc.array(word, { minLength: 1, maxLength: 5 }), { maxLength: 8 });

  testProperty([commands, fc.array(fc.nat(30))], seeded)(
    "parses the same commands however the input is split into chunks",
    (sent, sizes) => {
      const { reader, requests } = createReader();
      const all = Buffer.concat(sent.map((words) => requestOf(words.map((each) => Buffer.from(each)))));
      let at = 0;
      for (const size of sizes) {
        reader.read(all.subarray(at, at + size));
        at += size;
      }
      reader.read(all.subarray(at));
      expect(requests.map(({ words }) => words.map((each) => Buffer.from(bytesOf(each))))).toEqual(
        sent.map((words) => words.map((each) => Buffer.from(each))),
      );
    },
  );

  test("parses inline commands with quotes and escapes", () => {
    const { reader, requests } = createReader();
    reader.read(Buffer.from("\r\nset a  \"two words\\x41\\n\" 'it\\'s'\nPING\r\n"));
    expect(requests.map(({ words }) => words)).toEqual([["set", "a", "two wordsA\n", "it's"], ["PING"]]);
  });

  test("parses non-ASCII inline commands, and splits only at ASCII whitespace", () => {
    const { reader, requests } = createReader();
    reader.read(Buffer.from("SET à voilà\t日本\u00a0\u0085\v\f\r\n"));
    expect(requests.map(({ words }) => words)).toEqual([["SET", "à", "voilà", "日本\u00a0\u0085"]]);
  });

  test("reports an oversized argument as dropped, and reads the next command", () => {
    const { reader, requests } = createReader();
    const long = requestOf(["SET", "k", "x".repeat(1001)]);
    for (const byte of long) reader.read(Uint8Array.of(byte));
    reader.read(requestOf(["PING"]));
    expect(requests.map(({ words, droppedBytes }) => [words[0], droppedBytes])).toEqual([
      ["SET", 1001],
      ["PING", 0],
    ]);
  });

  test.each([
    ["GET /\r\n*1\r\n!1\r\n", "expected '$', got '!'"],
    ["*1\r\n$-5\r\n", "invalid bulk length"],
    ["*1\r\n$536870913\r\n", "invalid bulk length"],
    ["*9999999\r\n", "invalid multibulk length"],
    ["*abc\r\n", "invalid multibulk length"],
    ['set "a\r\n', "unbalanced quotes in request"],
    ["x".repeat(70_000), "too big inline request"],
  ])("throws a ProtocolError for the malformed input %j", (text, problem) => {
    expect(() => createReader().reader.read(Buffer.from(text))).toThrow(new ProtocolError(problem));
  });

  test("rejects long commands from unauthenticated clients", () => {
    expect(() => createReader(false).reader.read(Buffer.from("*11\r\n"))).toThrow("unauthenticated");
    expect(() => createReader(false).reader.read(Buffer.from("*2\r\n$16385\r\n"))).toThrow("unauthenticated");
  });
});

describe("the RESP reply writer", () => {
  function written(reply: Reply, protocol: 2 | 3): string {
    const writer = new ReplyWriter();
    writer.protocol = protocol;
    writer.write(reply);
    return Buffer.from(writer.take()).toString("latin1");
  }

  test("gives bulk lengths in bytes, not characters", () => {
    expect(written("é", 2)).toBe("$2\r\n\u00c3\u00a9\r\n");
    expect(written(Uint8Array.of(255, 13, 10), 2)).toBe("$3\r\n\u00ff\r\n\r\n");
  });

  test("encodes null and maps according to the protocol version", () => {
    expect([written(null, 2), written(null, 3)]).toEqual(["$-1\r\n", "_\r\n"]);
    const pairs = new Pairs([["a", 1]]);
    expect([written(pairs, 2), written(pairs, 3)]).toEqual([
      "*2\r\n$1\r\na\r\n:1\r\n",
      "%1\r\n$1\r\na\r\n:1\r\n",
    ]);
  });

  test("keeps long and short array elements in order", () => {
    const long = "x".repeat(20_000);
    expect(written(["a", long, Buffer.from(long), "b"], 2)).toBe(
      `*4\r\n$1\r\na\r\n$20000\r\n${long}\r\n$20000\r\n${long}\r\n$1\r\nb\r\n`,
    );
  });
});

describe("key names", () => {
  testProperty([word, word], seeded)(
    "binary keys round-trip, and distinct keys never collide",
    (one, other) => {
      const [key, otherKey] = [keyOf(textOf(one)), keyOf(textOf(other))];
      expect(Buffer.from(bytesOf(clientKeyOf(key)))).toEqual(Buffer.from(one));
      expect(key === otherKey).toBe(Buffer.from(one).equals(Buffer.from(other)));
      expect(key).not.toMatch(/^$|^\0/);
      expect(key).not.toMatch(/\p{Surrogate}/u);
    },
  );

  test("keyOf leaves a UTF-8 key unchanged", () => {
    for (const key of ["user:1", "größe", "日本", "😀"]) expect(keyOf(key)).toBe(key);
  });

  test.each([
    ["*", "", true],
    ["h?llo", "hallo", true],
    ["h[ae]llo", "hillo", false],
    ["h[^e]llo", "hallo", true],
    ["h[a-b]llo", "hbllo", true],
    ["user:*:name", "user:1:2:name", true],
    ["user:*:name", "user:1:2:names", false],
    ["\\*", "*", true],
    ["\\*", "a", false],
    ["a*a*a*a*a*a*a*a*b", "a".repeat(10_000), false],
  ])("the glob %s gives the expected result for the key %s", (pattern, key, isLike) => {
    expect(createGlob(pattern)(key)).toBe(isLike);
  });
});

test("decimal numbers are added exactly", () => {
  expect(decimalSumOf("0.1", "0.2")).toBe("0.3");
  expect(decimalSumOf("5.0e3", "2.0e2")).toBe("5200");
  expect(decimalSumOf("-1.5", "1.5")).toBe("0");
  expect(decimalSumOf("3", "-0.05")).toBe("2.95");
});

test.each([
  ["0.000000000000000019", "0.00000000000000002"],
  ["-0.999999999999999999", "-1"],
  ["-0.000000000000000001", "0"],
])("a decimal sum is rounded to 17 places: %s", (addend, sum) => {
  expect(decimalSumOf("0", addend)).toBe(sum);
});

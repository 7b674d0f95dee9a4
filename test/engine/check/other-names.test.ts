import { describe, expect, test } from "vitest";
import { check, edn, NOTHING_READ, sequence } from "./check-text.ts";

describe("who is a client", () => {
  test.each([":worker", '"7"', '["n1" 3]', '{:node "n1"}', "true", '"nemesis-client"', "1.5"])(
    "%s is one if it reads",
    async (name) => {
      const text = sequence("write 1") + sequence("read -> 9").replaceAll(":process 0", `:process ${name}`);
      expect(await check(text)).toMatchObject({ verdict: "violation", clientCount: 2, nemesisEventCount: 0 });
    },
  );

  test("a nemesis may have any name, if it does what no model knows and never hears how it went", async () => {
    const text = edn(":chaos invoke kill", ":chaos info kill") + sequence("write 1");
    expect(await check(text)).toMatchObject({ model: "register", clientCount: 1, nemesisEventCount: 2 });
    const keyed = edn(":chaos invoke kill", ":chaos info kill") + sequence("write [1 5]", "read [2 nil]");
    expect(await check(keyed)).toMatchObject({ verdict: "linearizable", keys: "pairs", keyCount: 2 });
    const nobody = edn("nil info kill") + sequence("write 1");
    expect(await check(nobody)).toMatchObject({ clientCount: 1, nemesisEventCount: 1 });
    expect(await check(edn("nil info write"))).toMatch(/^1: no :process/);
    const heard = edn(":chaos invoke kill", ":chaos ok kill") + sequence("write 1");
    expect(await check(heard)).toMatch(/no model knows .*only a process called nemesis is left out$/);
  });
});

describe("fields by other names", () => {
  const calls = ["write 1", "write 2", "read -> 1"];

  test.each(["k", "object", "register", "queue"])("%s is a key", async (name) => {
    const keys = ["x", "x", "y", "y", "x", "x"];
    const text = sequence(...calls).replaceAll("}", () => `, :${name} ${keys.shift()}}`);
    expect(await check(text)).toMatchObject({
      verdict: "linearizable",
      keyCount: 2,
      keys: "fields",
      notes: [],
    });
  });

  test("a timestamp is a time, if it reads like one", async () => {
    const text = (times: string[]): string =>
      sequence(...calls).replaceAll("}", () => `, :ts ${times.shift()}}`);
    expect(await check(text(["1", "2", "5", "6", "3", "4"]))).toMatch(/say --order lines or --order times$/);
    expect(await check(text(["a", "b", "c", "d", "e", "f"]))).toMatchObject({ verdict: "violation" });
  });

  test("a value must be called so, since nothing would be wrong without values", async () => {
    const text = sequence("write 1", "read -> 9").replaceAll(":value", ":result");
    expect(await check(text)).toMatch(/^1: the event has no :value, but "result": use the field value/);
  });

  test("others are not read, which is said", async () => {
    const text = sequence("write 1").replaceAll("}", ", :shard 7, :node n1}");
    expect(await check(text)).toMatchObject({
      notes: [expect.stringMatching(/^ignored fields: shard\./), NOTHING_READ],
    });
  });

  test("names may be texts in EDN, and have their colon in JSON", async () => {
    const text = sequence("write 1", "read -> 9");
    expect(await check(text.replaceAll(/:(process|type|f|value) /g, '"$1" '))).toMatchObject({
      verdict: "violation",
    });
    const event = (type: string, f: string, value: unknown): string =>
      `${JSON.stringify({ ":process": 0, ":type": type, ":f": f, ":value": value })}\n`;
    const json = event("invoke", "read", null) + event("ok", "read", 9);
    expect(await check(json)).toMatchObject({ verdict: "violation" });
  });
});

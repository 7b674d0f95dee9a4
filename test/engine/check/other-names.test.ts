import { describe, expect, test } from "vitest";
import { check, edn, NOTHING_READ, sequence } from "./check-text.ts";

describe("telling clients from the nemesis in a history", () => {
  test.each([":worker", '"7"', '["n1" 3]', '{:node "n1"}', "true", '"nemesis-client"', "1.5"])(
    "a process named %s counts as a client if it reads",
    async (name) => {
      const text = sequence("write 1") + sequence("read -> 9").replaceAll(":process 0", `:process ${name}`);
      expect(await check(text)).toMatchObject({ verdict: "violation", clientCount: 2, nemesisEventCount: 0 });
    },
  );

  test("a process with only unknown, indeterminate operations counts as the nemesis, whatever its name", async () => {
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

describe("alternative field names in a history", () => {
  const calls = ["write 1", "write 2", "read -> 1"];

  test.each(["k", "object", "register", "queue"])("the field %s is read as the key", async (name) => {
    const keys = ["x", "x", "y", "y", "x", "x"];
    const text = sequence(...calls).replaceAll("}", () => `, :${name} ${keys.shift()}}`);
    expect(await check(text)).toMatchObject({
      verdict: "linearizable",
      keyCount: 2,
      keys: "fields",
      notes: [],
    });
  });

  test("the field ts is read as the time only if its values look like times", async () => {
    const text = (times: string[]): string =>
      sequence(...calls).replaceAll("}", () => `, :ts ${times.shift()}}`);
    expect(await check(text(["1", "2", "5", "6", "3", "4"]))).toMatch(/say --order lines or --order times$/);
    expect(await check(text(["a", "b", "c", "d", "e", "f"]))).toMatchObject({ verdict: "violation" });
  });

  test("a history with :result instead of :value is rejected with a hint", async () => {
    const text = sequence("write 1", "read -> 9").replaceAll(":value", ":result");
    expect(await check(text)).toMatch(/^1: the event has no :value, but "result": use the field value/);
  });

  test("unknown fields are ignored and listed in a note", async () => {
    const text = sequence("write 1").replaceAll("}", ", :shard 7, :node n1}");
    expect(await check(text)).toMatchObject({
      notes: [expect.stringMatching(/^ignored fields: shard\./), NOTHING_READ],
    });
  });

  test("field names given as strings in EDN, or with a leading colon in JSON, are recognized", async () => {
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

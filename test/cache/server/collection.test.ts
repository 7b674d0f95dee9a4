import fc from "fast-check";
import { expect, test } from "vitest";
import {
  emptyCollection,
  type Field,
  fieldsOf,
  valuesOf,
  withFields,
  withMembers,
} from "../../../src/server/collection.ts";
import { sample } from "../../../src/server/commands/collection-commands.ts";
import { ScriptRandom } from "../../../src/server/scripts/random.ts";
import { keyOf, textOf } from "../../../src/server/text.ts";
import { connectRaw } from "../../support/raw-client.ts";
import { serveCluster } from "../../support/served-cluster.ts";

const text = fc
  .string({ unit: fc.constantFrom("|", "^", "`", "b", "1", "\u00ff"), maxLength: 2 })
  .map((bytes) => textOf(Buffer.from(bytes, "latin1")));

test("a hash behaves like a map, whatever bytes it holds and however many fields change at once", () => {
  const changes = fc.array(fc.tuple(text, fc.option(text)), { maxLength: 50, size: "max" });
  const property = fc.property(fc.array(changes, { maxLength: 4 }), (batches) => {
    const model = new Map<string, Field>();
    let hash = emptyCollection("hash");
    for (const batch of batches) {
      hash = withFields(hash, batch);
      for (const [name, value] of batch) {
        if (value === null) model.delete(keyOf(name));
        else model.set(keyOf(name), [name, value]);
      }
      const names = batch.map(([name]) => name);
      expect([hash.size, fieldsOf(hash)]).toEqual([model.size, [...model.values()]]);
      expect(valuesOf(hash, names)).toEqual(names.map((name) => model.get(keyOf(name))?.[1] ?? null));
    }
  });
  fc.assert(property, { seed: 1 });
});

test("a hash is serialized in the format that existing write-ahead logs contain", () => {
  const hash = withFields(emptyCollection("hash"), [
    ["a", "`|^"],
    [Uint8Array.of(255), ""],
  ]);
  expect(JSON.stringify(hash)).toBe('{"\\u0000redis":"hash","size":2,"packed":"|a^`0`1`2|`b/w==^|"}');
});

test("a collection with more than 65,536 members or 4 MiB is rejected", () => {
  const full = withMembers(
    emptyCollection("set"),
    Array.from({ length: 65_536 }, (_, at) => `${at}`),
  );
  expect(withMembers(full, ["1"]).size).toBe(65_536);
  expect(() => withMembers(full, ["more"])).toThrow("at most 65536 members");
  expect(() => withFields(emptyCollection("hash"), [["a", "é".repeat(2_097_152)]])).toThrow("4194304 bytes");
});

test("random sampling of a set can return any member, and repeats members only for a negative count", () => {
  const set = withMembers(emptyCollection("set"), ["a", "b", "c"]);
  const random = new ScriptRandom();
  const drawn = (count: number) =>
    new Set(
      Array.from({ length: 200 }, () =>
        sample(set, count, () => random.next())
          .flat()
          .join(""),
      ),
    );
  expect(drawn(2)).toEqual(new Set(["ab", "ac", "ba", "bc", "ca", "cb"]));
  expect(drawn(-2).size).toBe(9);
});

test("concurrent HINCRBY, SADD and SPOP through different nodes lose no update and pop nothing twice", async () => {
  const cluster = await serveCluster(3);
  const clients = await Promise.all(cluster.ports.map(connectRaw));
  const fromAll = (wordsOf: (name: string) => string[]) =>
    Promise.all(
      clients.flatMap((client, at) =>
        Array.from({ length: 20 }, (_, n) => client.ask(...wordsOf(`${at}.${n}`))),
      ),
    );
  try {
    expect(await fromAll(() => ["HINCRBY", "hash", "n", "1"])).toContain(":60\r\n");
    await fromAll((name) => ["SADD", "set", name]);
    expect(new Set(await fromAll(() => ["SPOP", "set"])).size).toBe(60);
    expect(await clients[0]?.ask("EXISTS", "set")).toBe(":0\r\n");
  } finally {
    await cluster.stop();
  }
});

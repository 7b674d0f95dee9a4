import { createControlledClock } from "@phyxius/clock";
import { beforeEach, describe, expect, test } from "vitest";
import type { KeyChange } from "../../../src/index.ts";
import { ReadKeys } from "../../../src/server/tracking/read-keys.ts";

const clock = createControlledClock({ initialTime: 1_000_000 });
let reported: string[] = [];
let keys: ReadKeys<string>;
beforeEach(() => {
  reported = [];
  keys = new ReadKeys<string>(clock, {
    notify: (reader, key) => void reported.push(`${reader} ${key}`),
    ignores: (reader, { operation }) => operation === reader,
  });
});

const entry = (counter: number, remainingMs = Number.POSITIVE_INFINITY) => ({
  value: "v",
  version: `${counter}.n1@1`,
  remainingMs,
});
const nothing = { value: undefined, version: null, remainingMs: 0 };

function change(counter: number, more: Partial<KeyChange> = {}): void {
  const version = `${counter}.n1@1`;
  keys.change(0, "k", { key: "k", namespace: undefined, version, operation: "", hasValue: true, ...more });
}

describe("invalidation of keys that a tracking client has read", () => {
  test("is sent once for a newer version, and not for the version read or an older one", () => {
    keys.begin("a", 0, "k")(entry(5));
    change(4);
    change(5);
    expect(reported).toEqual([]);
    change(6);
    change(7);
    expect(reported).toEqual(["a k"]);
    expect(keys.size).toBe(0);
  });

  test("is sent for a change during the read, unless the read returned that change", () => {
    const [end, endOther] = [keys.begin("a", 0, "k"), keys.begin("b", 0, "k")];
    change(6);
    expect(reported).toEqual([]);
    end(entry(5));
    endOther(entry(6));
    expect(reported).toEqual(["a k"]);
  });

  test("is sent when all keys were invalidated during the read", () => {
    const end = keys.begin("a", 0, "k");
    expect(keys.dropAll("a")).toBe(true);
    end(entry(5));
    expect(reported).toEqual(["a k"]);
  });

  test("is sent when two concurrent reads returned different versions", () => {
    const [end, endOther] = [keys.begin("a", 0, "k"), keys.begin("a", 0, "k")];
    end(entry(5));
    endOther(entry(6));
    expect(reported).toEqual(["a k"]);
  });

  test("is sent after a miss only when the key gets a value", () => {
    keys.begin("a", 0, "k")(nothing);
    change(6, { hasValue: false });
    expect(reported).toEqual([]);
    change(7);
    expect(reported).toEqual(["a k"]);
  });

  test("is sent when a replica drops the value that was read", () => {
    keys.begin("a", 0, "k")(entry(5));
    change(5, { hasValue: false });
    expect(reported).toEqual(["a k"]);
  });

  test("is sent when the value expires", async () => {
    keys.begin("a", 0, "k")(entry(5, 250));
    for (let passed = 0; passed < 500 && reported.length === 0; passed += 50) {
      expect(keys.size).toBe(1);
      clock.advanceBy(50);
      await clock.flush();
    }
    expect(reported).toEqual(["a k"]);
  });

  test("is not sent for the client's own change, another database, or a failed read", () => {
    keys.begin("a", 0, "k")(entry(5));
    keys.begin("a", 1, "k")(entry(5));
    keys.begin("b", 0, "k")(null);
    change(6, { operation: "a" });
    expect(reported).toEqual([]);
    change(7);
    expect(reported).toEqual(["a k"]);
    expect(keys.drop("a", 1, "k")).toBe(true);
    expect(keys.size).toBe(0);
  });
});

test("tracking a frequently changed key does not accumulate expiry entries for its old values", () => {
  const dayMs = 86_400_000;
  for (let counter = 1; counter <= 100; counter++) {
    keys.begin("a", 0, "k")(entry(counter, dayMs + counter * 1000));
    change(counter + 1);
  }
  expect(reported).toHaveLength(100);
  expect(keys.ending).toBe(0);
  keys.begin("a", 0, "k")(entry(101, dayMs));
  expect(keys.ending).toBe(1);
});

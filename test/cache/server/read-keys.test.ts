import { createControlledClock } from "@phyxius/clock";
import { beforeEach, describe, expect, test } from "vitest";
import type { KeyChange } from "../../../src/index.ts";
import { createReadKeys, type ReadKeys } from "../../../src/server/tracking/read-keys.ts";

const clock = createControlledClock({ initialTime: 1_000_000 });
let reported: string[] = [];
let keys: ReadKeys<string>;
beforeEach(() => {
  reported = [];
  keys = createReadKeys<string>(clock, {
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

describe("a reader of a key is told", () => {
  test("once of what comes after what it has read, and of nothing before", () => {
    keys.begin("a", 0, "k")(entry(5));
    change(4);
    change(5);
    expect(reported).toEqual([]);
    change(6);
    change(7);
    expect(reported).toEqual(["a k"]);
    expect(keys.size).toBe(0);
  });

  test("of what changed while it read, if that is not what it got", () => {
    const [end, endOther] = [keys.begin("a", 0, "k"), keys.begin("b", 0, "k")];
    change(6);
    expect(reported).toEqual([]);
    end(entry(5));
    endOther(entry(6));
    expect(reported).toEqual(["a k"]);
  });

  test("when everything may have changed while it read", () => {
    const end = keys.begin("a", 0, "k");
    expect(keys.dropAll("a")).toBe(true);
    end(entry(5));
    expect(reported).toEqual(["a k"]);
  });

  test("when two reads at once got different values", () => {
    const [end, endOther] = [keys.begin("a", 0, "k"), keys.begin("a", 0, "k")];
    end(entry(5));
    endOther(entry(6));
    expect(reported).toEqual(["a k"]);
  });

  test("that there was nothing only when there is something", () => {
    keys.begin("a", 0, "k")(nothing);
    change(6, { hasValue: false });
    expect(reported).toEqual([]);
    change(7);
    expect(reported).toEqual(["a k"]);
  });

  test("when a replica has given up the value that it read", () => {
    keys.begin("a", 0, "k")(entry(5));
    change(5, { hasValue: false });
    expect(reported).toEqual(["a k"]);
  });

  test("when the time of the value is over", async () => {
    keys.begin("a", 0, "k")(entry(5, 250));
    for (let passed = 0; passed < 500 && reported.length === 0; passed += 50) {
      expect(keys.size).toBe(1);
      clock.advanceBy(50);
      await clock.flush();
    }
    expect(reported).toEqual(["a k"]);
  });

  test("not of what it has changed itself, of other databases, or after a read that failed", () => {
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

test("a key that changes all the time is not remembered until each of its values would have ended", () => {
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

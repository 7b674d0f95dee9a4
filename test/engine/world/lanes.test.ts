import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { lanesOf } from "../../../sim/engine/world/machines/lanes.ts";
import { testProperty } from "../../support/property.ts";

describe("a machine's lane (its number in the event queue)", () => {
  test("is the number in a name such as n10", () => {
    expect([...lanesOf(["n1", "n2", "n10"])]).toEqual([
      ["n1", 1],
      ["n2", 2],
      ["n10", 10],
    ]);
  });

  test("is positive and below 2^26 for any name", () => {
    const names = ["n0", "n01", "n9999999", "n99999999", "node", "a", "", "x".repeat(64)];
    for (const lane of lanesOf(names).values()) {
      expect(lane).toBeGreaterThan(0);
      expect(lane).toBeLessThan(0x4000000);
    }
  });

  const names = fc.uniqueArray(
    fc.oneof(
      fc.string({ maxLength: 8 }),
      fc.nat(50).map((n) => `n${n}`),
    ),
    {
      minLength: 1,
      maxLength: 100,
    },
  );

  testProperty([names, fc.nat()], { seed: 1 })(
    "is unique, and unchanged when another machine is removed",
    (all, at) => {
      const lanes = lanesOf(all);
      expect(new Set(lanes.values()).size).toBe(all.length);
      const left = all.toSpliced(at % all.length, 1);
      expect([...lanesOf(left)]).toEqual(left.map((name) => [name, lanes.get(name)]));
    },
  );
});

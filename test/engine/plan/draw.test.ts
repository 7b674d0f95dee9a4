import assert from "node:assert/strict";
import { describe, expect, test } from "vitest";
import { createDraw } from "../../../sim/engine/kernel/draw.ts";
import { finalize, keysFromSeed, mixInt, mixString } from "../../../sim/engine/kernel/mix.ts";

const SAMPLES = 100_000;

/** The statistic of Pearson's chi-square test of a uniform distribution over as many bins. */
function chiSquare(bins: number, valueOf: (index: number) => number): number {
  const counts = Array.from({ length: bins }, () => 0);
  for (let i = 0; i < SAMPLES; i++) {
    const bin = Math.floor(valueOf(i) * bins);
    counts[bin] = (counts[bin] ?? Number.NaN) + 1;
  }
  const expected = SAMPLES / bins;
  return counts.reduce((sum, count) => sum + ((count - expected) * (count - expected)) / expected, 0);
}

/** Beyond this a fair source would come once in about 100,000 times (normal approximation, 4.3 sigma). */
function chiSquareMax(bins: number): number {
  return bins - 1 + 4.3 * Math.sqrt(2 * (bins - 1));
}

/** One cell of a square, so that a uniform distribution over the cells means independent coordinates. */
function cell(a: number, b: number, side: number): number {
  return (Math.floor(a * side) * side + Math.floor(b * side)) / (side * side);
}

describe("the hash mixing functions", () => {
  const { k0 } = keysFromSeed(1);
  const hash = (ordinal: number): number => finalize(mixInt(k0, ordinal)) / 4_294_967_296;
  const hashText = (text: string): number => finalize(mixString(k0, text)) / 4_294_967_296;

  test("give fixed, known values for seed 1", () => {
    expect(keysFromSeed(1)).toEqual({ k0: 2_259_355_072, k1: 526_750_310 });
    expect(mixString(1, "net/n1>n2/delay")).toBe(2_500_421_723);
  });

  test("match the published MurmurHash3 test vectors", () => {
    expect(finalize(1)).toBe(0x514e28b7);
    // The four bytes of "test" as one little-endian word; the algorithm adds the length in bytes at the end.
    expect(finalize(mixInt(0, 0x74736574) ^ 4)).toBe(0xba6bd213);
    expect(finalize(mixInt(0x9747b28c, 0x74736574) ^ 4)).toBe(0x704b81dc);
  });

  test("are uniform over consecutive numbers, in both high and low bits", () => {
    expect(chiSquare(256, hash)).toBeLessThan(chiSquareMax(256));
    expect(chiSquare(256, (i) => (hash(i) * 4096) % 1)).toBeLessThan(chiSquareMax(256));
  });

  test("give independent hashes for neighbouring numbers", () => {
    expect(chiSquare(256, (i) => cell(hash(i), hash(i + 1), 16))).toBeLessThan(chiSquareMax(256));
    expect(chiSquare(256, (i) => cell(hash(i), hash(i + 64), 16))).toBeLessThan(chiSquareMax(256));
  });

  test("give independent hashes for similar strings", () => {
    expect(chiSquare(256, (i) => hashText(`c${i}`))).toBeLessThan(chiSquareMax(256));
    expect(chiSquare(256, (i) => cell(hashText(`c${i}`), hashText(`c${i + 1}`), 16))).toBeLessThan(
      chiSquareMax(256),
    );
    expect(chiSquare(256, (i) => cell(hashText(`n${i}/loss`), hashText(`n${i}/delay`), 16))).toBeLessThan(
      chiSquareMax(256),
    );
  });

  test("give independent hashes for neighbouring seeds", () => {
    const ofSeed = (seed: number): number => finalize(mixString(keysFromSeed(seed).k0, "x")) / 4_294_967_296;
    expect(chiSquare(256, (i) => cell(ofSeed(i), ofSeed(i + 1), 16))).toBeLessThan(chiSquareMax(256));
  });

  test("flip half of the output bits when one input bit flips", () => {
    for (let bit = 0; bit < 32; bit++) {
      let flipped = 0;
      for (let i = 0; i < 1000; i++) {
        let difference = finalize(mixInt(k0, i)) ^ finalize(mixInt(k0, i ^ (1 << bit)));
        for (; difference !== 0; difference &= difference - 1) flipped++;
      }
      expect(flipped / 1000).toBeGreaterThan(15);
      expect(flipped / 1000).toBeLessThan(17);
    }
  });

  test("give different hashes for the same characters split differently", () => {
    const split = (...parts: string[]): number => parts.reduce(mixString, k0);
    expect(split("ab", "c")).not.toBe(split("a", "bc"));
    expect(split("abc")).not.toBe(split("abc", ""));
  });
});

describe("the seeded random generator", () => {
  const draw = createDraw(42);

  test("is a function of seed and path alone", () => {
    const first = draw.at("client").at(3).uniform("gap");
    draw.at("client").at(4).uniform("gap");
    draw.uniform("anything");
    expect(createDraw(42).at("client").at(3).uniform("gap")).toBe(first);
    expect(createDraw(43).at("client").at(3).uniform("gap")).not.toBe(first);
    expect(draw.at("client").at(3).uniform("key")).not.toBe(first);
  });

  test("gives uniform values that are independent of neighbouring values", () => {
    const value = (i: number, label: string): number => draw.at("client").at(i).uniform(label);
    expect(chiSquare(256, (i) => value(i, "at"))).toBeLessThan(chiSquareMax(256));
    expect(chiSquare(256, (i) => cell(value(i, "at"), value(i, "key"), 16))).toBeLessThan(chiSquareMax(256));
    expect(chiSquare(256, (i) => cell(value(i, "at"), value(i + 1, "at"), 16))).toBeLessThan(
      chiSquareMax(256),
    );
  });

  test("stays within its bounds, with both ends included for integers", () => {
    const seen = new Set<number>();
    for (let i = 0; i < 1000; i++) {
      const at = draw.at(i);
      expect(at.between("b", 5, 6)).toBeGreaterThanOrEqual(5);
      expect(at.between("b", 5, 6)).toBeLessThan(6);
      seen.add(at.int("i", 2, 5));
    }
    expect(seen).toEqual(new Set([2, 3, 4, 5]));
    expect(draw.int("i", 7, 7)).toBe(7);
    expect(draw.between("b", 1.5, 1.5)).toBe(1.5);
  });

  test("picks uniformly, and appending an item changes a pick only to that item", () => {
    expect(chiSquare(5, (i) => draw.at(i).pick("p", [0, 1, 2, 3, 4]) / 5)).toBeLessThan(chiSquareMax(5));
    for (let i = 0; i < 1000; i++) {
      const before = draw.at(i).pick("p", ["a", "b", "c"]);
      expect([before, "d"]).toContain(draw.at(i).pick("p", ["a", "b", "c", "d"]));
    }
    expect(() => draw.pick("none", [])).toThrow('nothing to pick from at "none"');
  });

  test("picks in proportion to weights, and never a weight of zero", () => {
    const counts = [0, 0, 0];
    for (let i = 0; i < 10_000; i++) {
      const index = draw.at(i).weighted("w", [3, 0, 1]);
      counts[index] = (counts[index] ?? 0) + 1;
    }
    expect(counts[0]).toBeGreaterThan(7300);
    expect(counts[0]).toBeLessThan(7700);
    expect(counts[1]).toBe(0);
    expect(() => draw.weighted("w", [0, 0])).toThrow('no weight above zero at "w"');
  });

  test("picks the same weighted item again when an item that was not picked gets weight zero", () => {
    for (let i = 0; i < 1000; i++) {
      const before = draw.at(i).weighted("w", [5, 4, 1]);
      if (before !== 2) assert.equal(draw.at(i).weighted("w", [5, 4, 0]), before);
    }
  });

  test("shuffles fairly, and keeps the order of the others when one is added", () => {
    const orders = new Map<string, number>();
    for (let i = 0; i < 6000; i++) {
      const shuffled = draw.at(i).shuffle("s", ["a", "b", "c"]);
      assert.deepEqual(
        draw
          .at(i)
          .shuffle("s", ["a", "b", "c", "d"])
          .filter((item) => item !== "d"),
        shuffled,
      );
      orders.set(shuffled.join(""), (orders.get(shuffled.join("")) ?? 0) + 1);
    }
    expect(orders.size).toBe(6);
    for (const count of orders.values()) expect(Math.abs(count - 1000)).toBeLessThan(150);
  });

  test("rejects a negative or fractional index", () => {
    expect(() => draw.at(-1)).toThrow("must be whole and from 0 to 2147483647, not -1");
    expect(() => draw.at(1.5)).toThrow("not 1.5");
  });
});

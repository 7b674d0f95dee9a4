import { describe, expect, test } from "vitest";
import { parseSeed, parseSeeds } from "../../sim/cli/parse/parse-seeds.ts";
import { workers } from "../../sim/cli/routes/campaign-parameters.ts";

describe("--seeds", () => {
  test("parses a single seed or an inclusive range", () => {
    expect(parseSeeds("17")).toEqual({ first: 17, last: 17 });
    expect(parseSeeds("1..200")).toEqual({ first: 1, last: 200 });
    expect(parseSeeds("0..9999999")).toEqual({ first: 0, last: 9_999_999 });
    expect(parseSeeds("9007199254740990..9007199254740991").last).toBe(Number.MAX_SAFE_INTEGER);
  });

  test.each([
    ["1..1000000000", "at most 10,000,000 seeds, got 1,000,000,000"],
    ["5..1", "did you mean 1..5?"],
    ["", "a seed such as 17"],
    ["-1", "a seed such as 17"],
    ["1.5", "a seed such as 17"],
    ["1...3", "a seed such as 17"],
    ["1..2..3", "a seed such as 17"],
    ["1e3", "a seed such as 17"],
    ["99999999999999999999", "at most 9007199254740991"],
  ])("rejects %s with an explanation", (input, message) => {
    expect(() => parseSeeds(input)).toThrow(message);
  });
});

describe("--seed", () => {
  test("parses a single seed and rejects a range", () => {
    expect(parseSeed("17")).toBe(17);
    expect(() => parseSeed("1..2")).toThrow("a seed such as 17");
  });
});

describe("--workers", () => {
  test("accepts only an integer from 1 to 256", () => {
    expect(workers.parse("2")).toBe(2);
    for (const input of ["0", "-1", "1.5", "x", "", "257", "1e9"]) {
      expect(() => workers.parse(input)).toThrow("from 1 to 256");
    }
  });
});

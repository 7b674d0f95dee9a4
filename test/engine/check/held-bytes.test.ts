import { expect, test } from "vitest";
import { tableBytes } from "../../../sim/engine/check/model-search/held-bytes.ts";

test("the memory estimate of a table at the limit of 2^24 entries is Infinity", () => {
  expect(tableBytes(15_000_000, 5)).toBe(5);
  expect(tableBytes(2 ** 24, 5)).toBe(Number.POSITIVE_INFINITY);
});

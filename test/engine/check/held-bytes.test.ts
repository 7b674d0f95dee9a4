import { expect, test } from "vitest";
import { tableBytes } from "../../../sim/engine/check/model-search/held-bytes.ts";

test("a table that has no room for more entries takes more memory than there is", () => {
  expect(tableBytes(15_000_000, 5)).toBe(5);
  expect(tableBytes(2 ** 24, 5)).toBe(Number.POSITIVE_INFINITY);
});

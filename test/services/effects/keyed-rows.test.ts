import { expect, test } from "vitest";
import { KeyedRows } from "../../../sim/services/stores/keyed-rows.ts";

const describe = (stored: string) => ({ table: "t", row: { stored }, keyFields: [] });
const [keyOf, parentOf] = [(row: string) => row.charAt(0), (row: string) => row.charAt(1)];

test("replacing some keys in a table snapshot returns their old rows, and updates the indexes", () => {
  const rows = new KeyedRows({ stored: ["a1", "a1", "A1", "b1", "c2"], describe }, keyOf);
  expect([...rows.where(parentOf, "1")]).toEqual(["a1", "A1", "b1"]);
  // A collation that ignores case also returns the key A, which nobody asked for.
  expect(rows.replace(["a", "b"], ["a2", "A1"])).toEqual(["a1", "a1", "b1", "A1"]);
  expect(rows.stored).toEqual(["c2", "a2", "A1"]);
  expect(["1", "2"].map((parent) => [...rows.where(parentOf, parent)])).toEqual([["A1"], ["c2", "a2"]]);
});

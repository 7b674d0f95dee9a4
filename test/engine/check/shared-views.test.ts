import { expect, test } from "vitest";
import { byKey } from "../../../sim/engine/check/by-key.ts";
import type { Operation } from "../../../sim/engine/contract/history.ts";
import { withSharedViews } from "../../../sim/engine/contract/shared-views.ts";

test("a history's grouping by key is cached during one check, and recomputed afterwards", () => {
  const history = [{ kind: "get", key: "a" }] as Operation[];
  withSharedViews(history, () => expect(byKey(history)).toBe(byKey(history)));
  history.push({ kind: "get", key: "b" } as Operation);
  expect([...byKey(history).keys()]).toEqual(["a", "b"]);
});

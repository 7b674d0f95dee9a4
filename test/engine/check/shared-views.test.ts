import { expect, test } from "vitest";
import { byKey } from "../../../sim/engine/check/by-key.ts";
import type { Operation } from "../../../sim/engine/contract/history.ts";
import { withSharedViews } from "../../../sim/engine/contract/shared-views.ts";

test("byKey results are cached only inside withSharedViews", () => {
  const history = [{ kind: "get", key: "a" }] as Operation[];
  withSharedViews(history, () => expect(byKey(history)).toBe(byKey(history)));
  history.push({ kind: "get", key: "b" } as Operation);
  expect([...byKey(history).keys()]).toEqual(["a", "b"]);
});

import { expect, test } from "vitest";
import { defineModel } from "../../../sim/cli/library/define-model.ts";

test("defineModel names each missing or invalid field and what it expects", () => {
  const parts = { name: "stack", summary: "", names: { pop: "pop" }, queries: [], step: () => 0 };
  expect(() => defineModel({ ...parts, initial: [], identify: String } as never)).toThrow(
    new RangeError("defineModel: initial: expected a function that gives the first state, such as () => []"),
  );
  expect(() => defineModel({ ...parts, initial: () => 0, names: ["pop"] } as never)).toThrow(
    "defineModel: names: expected a map from each operation name in histories to the name that step receives, such as " +
      '{ push: "push" }; identify: expected a function',
  );
  expect(() => defineModel(undefined as never)).toThrow(
    'defineModel: name: expected a text, such as "stack"; names:',
  );
});

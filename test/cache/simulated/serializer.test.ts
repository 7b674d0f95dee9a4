import { expect, test } from "vitest";
import { serializerOf } from "../../../sim/cache/adapter/serializer.ts";

test("the simulation's serializers round-trip values at three text lengths, and detect damage", () => {
  const found = [1, 2, 3].map((number) => {
    const serializer = serializerOf({ thresholds: { serializer: number } });
    const text = serializer?.stringify("a") ?? "";
    return [text.length, serializer?.parse(text), number > 1 && serializer?.parse(text.replace("..", ".-"))];
  });
  expect(found).toEqual([
    [3, "a", false],
    [303, "a", "a damaged value"],
    [9003, "a", "a damaged value"],
  ]);
});

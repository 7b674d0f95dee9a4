import { describe, expect, test } from "vitest";
import { endedPromises, promisedUntil } from "../../../sim/engine/contract/conditional-promises.ts";

const card = {
  name: "p",
  summary: "",
  promises: ["always"],
  promisesUntil: { storm: ["always", "dry"], flood: ["dry", "safe"] },
};

describe("a conditional guarantee", () => {
  test("is waived only in runs in which its own condition occurred", () => {
    expect(endedPromises(card, new Set())("dry")).toBeUndefined();
    expect(endedPromises(card, new Set(["rain"]))("dry")).toBeUndefined();
    expect(endedPromises(card, new Set(["flood"]))("dry")).toBe("flood");
    expect(endedPromises(card, new Set(["storm"]))("safe")).toBeUndefined();
  });

  test("waives no other guarantee when its condition occurs", () => {
    expect(endedPromises(card, new Set(["storm"]))("always")).toBeUndefined();
    expect(endedPromises(card, new Set(["storm"]))("other")).toBeUndefined();
    expect(endedPromises(undefined, new Set(["storm"]))("dry")).toBeUndefined();
  });

  test("is listed together with the unconditional guarantees", () => {
    expect(new Set(promisedUntil(card))).toEqual(new Set(["always", "dry", "safe"]));
  });
});

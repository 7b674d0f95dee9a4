import { expect, test } from "vitest";
import { cacheSystem } from "../../../sim/cache/cache.ts";
import { choiceOf, repeated } from "../../../sim/cache/workload/api/api-call.ts";
import { inputOf } from "../../../sim/cache/workload/cache-input.ts";
import { drawPlan } from "../../../sim/cli/library/draw-plan.ts";
import { UnavailableError } from "../../../src/index.ts";

test("each seed generates different API operation IDs, which cover all combinations of choices", () => {
  const workload = { clients: 1, operations: 1, mix: { others: 1 } };
  const scenario = { name: "one", story: "One operation.", cluster: { machines: 1 }, workload };
  const ids = Array.from({ length: 200 }, (_, index) => {
    const [first] = drawPlan(scenario, { seed: index + 1, system: cacheSystem }).operations;
    return inputOf(first ?? {}).value ?? "";
  });
  expect(new Set(ids).size).toBe(200);
  const pairs = ids.map((id) => `${choiceOf([0, 1, 2], { id })} ${Number(id.split(":").at(-1)) % 3}`);
  expect(new Set(pairs).size).toBe(9);
});

test("the retry helper of simulated API calls rejects instead of looping when a request always fails at once", async () => {
  const ask = () => Promise.reject(new UnavailableError("nobody answers", null));
  await expect(repeated(() => ({ deadlineMs: 100 }), ask)).rejects.toThrow(UnavailableError);
});

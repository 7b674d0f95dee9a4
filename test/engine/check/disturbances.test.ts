import { expect, test } from "vitest";
import { disturbancesOf } from "../../../sim/engine/check/disturbances.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { cachePlan } from "../../support/cache-plan.ts";

test("a machine that has lost its memory recovers only when it can reach the others", () => {
  const crash: Plan["faults"][number] = { kind: "crash", machine: "n2", startMs: 2000, endMs: 2100 };
  const phases = { healMs: 9000, settleMs: 10_000, endMs: 11_000 };
  const untilMs = (startMs: number, endMs: number) => {
    const cut: Plan["faults"][number] = {
      kind: "partition",
      shape: "one-way",
      left: ["n1"],
      right: ["n2", "n3"],
      startMs,
      endMs,
    };
    const plan = cachePlan({ faults: [crash, cut], phases });
    return (disturbancesOf(plan)[0]?.untilUs ?? 0) / 1000;
  };
  expect(untilMs(1500, 5000)).toBe(6000);
  expect(untilMs(4000, 5000)).toBe(3100);
});

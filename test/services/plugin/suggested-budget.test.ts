import { expect, test } from "vitest";
import { suggestedBudget } from "../../../sim/services/plugin/init/count-searched-writes.ts";

test.each([
  [0, "2m"],
  [8000, "2m"],
  [8001, "3m"],
  [60_000, "15m"],
])(
  "if the initial exploration took %i ms of CPU time, record suggests a budget of %s",
  (surveyCpuMs, budget) => {
    expect(suggestedBudget(surveyCpuMs)).toBe(budget);
  },
);

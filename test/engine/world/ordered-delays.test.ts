import { describe, expect, test } from "vitest";
import { operationCause } from "../../../sim/engine/kernel/cause.ts";
import { createDraw } from "../../../sim/engine/kernel/draw.ts";
import { type LatencyModel, latencySampler } from "../../../sim/engine/world/network/latency.ts";
import type { Link } from "../../../sim/engine/world/network/link.ts";
import { OrderedDelays } from "../../../sim/engine/world/network/ordered-delays.ts";

const COUNT = 60_000;

describe.each<LatencyModel>([
  { kind: "lognormal", medianMs: 0.5, p99Ms: 5 },
  { kind: "uniform", minMs: 1, maxMs: 9 },
])("an ordered link with a $kind latency", (model) => {
  test.each([20, 3000, "one at a time"] as const)("has the stated quantiles at the rate %s", (rate) => {
    const sample = latencySampler(model);
    const delays = new OrderedDelays(rate === "one at a time");
    const link = { delayFactor: 1 } as Link;
    const draw = createDraw(1);
    let [sentUs, dueUs, overtaken] = [0, 0, 0];
    const delaysMs = Array.from({ length: COUNT }, (_, index) => {
      sentUs = rate === "one at a time" ? dueUs + 1 : sentUs + 1e6 / rate;
      const ms = delays.nextMs(link, sample, draw.at(index).uniform("delay"), sentUs, operationCause("c"));
      if (sentUs + 1000 * ms < dueUs - 0.001) overtaken++;
      dueUs = sentUs + 1000 * ms;
      return ms;
    });
    expect(overtaken).toBe(0);
    for (const [tail, tolerance] of [
      [0.5, 0.05],
      [0.1, 0.1],
      [0.01, 0.35],
    ] as const) {
      const statedMs = sample(1 - tail);
      const share = delaysMs.filter((ms) => ms > statedMs).length / COUNT;
      expect(Math.abs(share / tail - 1)).toBeLessThan(tolerance);
    }
  });
});

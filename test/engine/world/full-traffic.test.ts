import { describe, expect, test } from "vitest";
import { sumOf } from "../../../sim/engine/kernel/collections.ts";
import { createDraw } from "../../../sim/engine/kernel/draw.ts";
import { BackgroundQueue } from "../../../sim/engine/world/origin/background-queue.ts";
import { createLoadEstimator } from "../../../sim/engine/world/origin/load-estimator.ts";
import type { OriginSettings } from "../../../sim/engine/world/origin/origin-settings.ts";

describe("the load estimator", () => {
  function estimates(rateAt: (tick: number) => number, expectedTicks: number[] = []): number[] {
    const [estimate, draw] = [createLoadEstimator(expectedTicks), createDraw(1)];
    return Array.from({ length: 6000 }, (_, tick) =>
      estimate(Number(draw.at(tick).uniform("query") < rateAt(tick))),
    );
  }

  test("stays within 15% of a steady load", () => {
    const errors = estimates(() => 0.3)
      .slice(3000)
      .map((each) => Math.abs(each / 0.3 - 1));
    expect(Math.max(...errors)).toBeLessThan(0.15);
  });

  test.each([[[3000]], [[]]])(
    "tracks a sudden rise in load within 100 ticks, given advance notice of changes at %j",
    (expected) => {
      const surge = estimates((tick) => (tick < 3000 ? 0.3 : 1), expected).slice(3000, 3100);
      expect(sumOf(surge, Number) / 100).toBeCloseTo(1, 1);
    },
  );
});

describe("the origin's queue of background traffic", () => {
  /** The origin serves 1,000 queries a second, and callers wait for one second. */
  function queueAt(perSecond: number, settings: Partial<OriginSettings> = {}): BackgroundQueue {
    const queue = new BackgroundQueue(
      { concurrency: 2, serviceTime: { kind: "constant", ms: 2 }, abandoned: "finish", ...settings },
      createDraw(1),
    );
    queue.setLoad({ perUs: perSecond / 1e6, impatientShare: 1, patienceUs: 1e6 });
    return queue;
  }

  test("rejects the share of queries that Erlang's loss formula gives", () => {
    const queue = queueAt(500, { queueMax: 0 });
    queue.advance(200e6);
    expect(1 - queue.enteredCount / 100_000).toBeCloseTo(0.5 / (1 + 1 + 0.5), 2);
  });

  test.each([
    ["finish", 10_000],
    ["skip", 2000],
    ["cancel", 2000],
  ] as const)(
    "stays short in an overload only if timed-out queries are dropped (abandoned: %s)",
    (abandoned, backlog) => {
      const queue = queueAt(2000, { abandoned });
      for (let second = 1; second <= 10; second++) queue.advance(second * 1e6);
      expect(queue.levels().queued / backlog).toBeCloseTo(1, 1);
    },
  );

  test("drains at the rate of its spare capacity after the origin hangs for 40 s", () => {
    const queue = queueAt(500);
    queue.setSlowdown(Infinity);
    queue.advance(40e6);
    queue.setSlowdown(1);
    queue.advance(60e6);
    expect(queue.levels().queued / 10_000).toBeCloseTo(1, 1);
  });
});

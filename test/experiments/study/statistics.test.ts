import { describe, expect, test } from "vitest";
import { type Figure, samples, estimate, type Measure } from "../../../sim/engine/check/measures/measure.ts";
import { measureByName } from "../../../sim/engine/check/measures/index.ts";
import { createDraw } from "../../../sim/engine/kernel/draw.ts";
import { meets, parseBound } from "../../../sim/engine/check/measures/bounds.ts";
import { createSampler } from "../../../sim/experiments/study/statistics.ts";
import { atMost, quantileInterval, shareInterval } from "../../../sim/cache/validation/comparison.ts";

const p50 = measureByName("read-p50") as Measure;
const messages = measureByName("messages") as Measure;
const lost = measureByName("lost-writes") as Measure;

describe("confidence intervals over seeds", () => {
  test("contain the true value in about 95% of repeated experiments", () => {
    let held = 0;
    for (let study = 0; study < 60; study++) {
      const draw = createDraw(study);
      const figures = Array.from({ length: 30 }, (_, run): Figure => {
        return { kind: "ratio", part: draw.at(run).uniform("part") * 10, whole: 10 };
      });
      const { low, high } = createSampler(30).estimate(messages, figures);
      if (low <= 0.5 && 0.5 <= high) held++;
    }
    // 95% are to be expected; percentile intervals of 30 runs hold a little less.
    expect(held).toBeGreaterThanOrEqual(51);
    expect(held).toBeLessThan(60);
  });

  test.each([3, 5])(
    "cover the true mean in over 90% of repeated experiments with only %i seeds",
    (runCount) => {
      const sampler = createSampler(runCount);
      const covered = Array.from({ length: 300 }, (_, study) => {
        const figures = Array.from({ length: runCount }, (_run, run): Figure => {
          const draw = createDraw(study).at(run);
          return { kind: "ratio", part: draw.uniform("a") + draw.uniform("b") + draw.uniform("c"), whole: 1 };
        });
        return sampler.estimate(messages, figures);
      }).filter(({ low, high }) => low <= 1.5 && 1.5 <= high);
      expect(covered.length).toBeGreaterThan(270);
      expect(covered.length).toBeLessThan(297);
    },
  );

  test("have a higher upper limit after one observed loss than after none", () => {
    const high = (part: number): number => {
      const figures = Array.from({ length: 20 }, (_, run): Figure => ({
        kind: "ratio",
        part: run === 0 ? part : 0,
        whole: 50,
      }));
      return createSampler(20).estimate(lost, figures).high;
    };
    expect(high(1)).toBeGreaterThan(high(0));
  });

  test("are null for a median latency when most operations failed", () => {
    const figures = [samples([1, Infinity, Infinity]), samples([2, Infinity, Infinity])];
    expect(createSampler(2).estimate(p50, figures)).toMatchObject({ value: null, failedFrom: "low" });
    expect(createSampler(2).difference(p50, figures, figures).value).toBeNull();
  });

  test("exclude the variation shared by both sides from a paired difference", () => {
    const draw = createDraw("pairs");
    const shared = Array.from({ length: 40 }, (_, run) => draw.at(run).uniform("shared") * 100);
    const figures = (extra: number): Figure[] =>
      shared.map((part) => ({ kind: "ratio", part: part + extra, whole: 1 }));
    const sampler = createSampler(40);
    const alone = sampler.estimate(messages, figures(1));
    const paired = sampler.difference(messages, figures(1), figures(0));
    expect(alone.high - alone.low).toBeGreaterThan(10);
    expect(paired.value).toBeCloseTo(1);
    expect(paired.high - paired.low).toBeLessThan(1e-9);
  });

  test("estimate a quantile from the pooled samples of all runs", () => {
    const figures = [samples([1, 5, 9]), samples([2, 2]), samples([])];
    const { value, low, high } = createSampler(3).estimate(p50, figures);
    expect(value).toBe(estimate(p50, figures));
    // Resamples give 2 to 5. With only two runs, the interval is stretched up to the largest sample.
    expect([low, high]).toEqual([2, 9]);
  });

  test("have a Clopper-Pearson upper limit above zero for an event that never occurred", () => {
    const figures = Array.from({ length: 10 }, (): Figure => ({ kind: "ratio", part: 0, whole: 50 }));
    // Clopper and Pearson, for 0 of 500.
    expect(createSampler(10).estimate(lost, figures)).toEqual({
      value: 0,
      low: 0,
      high: expect.closeTo(0.00735, 5),
    });
  });

  test("lower the availability's lower limit as if further runs could be as bad as the worst one seen", () => {
    const figures = Array.from({ length: 10 }, (_, run): Figure => ({
      kind: "ratio",
      part: run === 0 ? 40 : 50,
      whole: 50,
    }));
    const { low } = createSampler(10).estimate(measureByName("availability") as Measure, figures);
    expect(low).toBeCloseTo(0.98 - 0.3085 * 0.2, 5);
  });
});

describe("intervals of a sample", () => {
  test("shareInterval gives the Wilson score interval", () => {
    const { low, high } = shareInterval(10, 100, 0.95);
    expect(low).toBeCloseTo(0.0552, 4);
    expect(high).toBeCloseTo(0.1744, 4);
  });

  test("quantileInterval brackets the median of a sample", () => {
    const sorted = Array.from({ length: 1001 }, (_, index) => index);
    const { low, high } = quantileInterval(sorted, 0.5);
    expect(low).toBeLessThan(460);
    expect(low).toBeGreaterThan(430);
    expect(high).toBeGreaterThan(540);
  });

  test("atMost gives the cumulative Poisson probability", () => {
    expect(atMost(2, 1000, 0.003)).toBeCloseTo(0.4232, 3);
    expect(atMost(50, 50_000, 0)).toBe(1);
  });
});

describe("a required limit on a metric", () => {
  test.each([
    ["availability >= 99.9%", 999 / 1000, true],
    ["stale-hits < 1.1%", 11 / 1000, false],
    ["recovery < 4.03s", 4030, false],
    ["recovery <= 2.01s", 2010, true],
    ["bytes < 1KB", 999, true],
    ["bytes < 1.1 KB", 1100, false],
    ["cross-zone-bytes <= 2KiB in crash", 2048, true],
    ["idle-bytes < 1KB/s", 1000, false],
    ["idle-bytes < 500/s", 499, true],
    ["price < $5", 4.99, true],
    ["price < $0.50 in crash", 0.5, false],
    ["lost-writes = 0 in crash", 0, true],
  ])("is compared with its exact limit, without rounding error: %s", (text, value, isMet) => {
    const bound = parseBound(text);
    if ("problem" in bound) throw new Error(bound.problem);
    expect(meets(bound, value)).toBe(isMet);
  });

  test.each([
    ["messages < 1KB", 'messages: expected a plain number, got "1KB"'],
    ["read-p99 < $5", 'read-p99: expected a number with ms or s, got "$5"'],
    ["read-p99 < 500us in crash", 'read-p99: expected a number with ms or s, got "500us"'],
    ["bytes < 1kb", 'bytes: expected a number with B, KB, MB, GB, KiB, MiB or GiB, got "1kb"'],
    ["price < 5€", 'price: expected a number with $, got "5€"'],
  ])("is rejected with the units of its measure: %s", (text, problem) => {
    expect(parseBound(text)).toEqual({ problem });
  });

  test("is met by a value at its limit, but not by a worse or missing value", () => {
    const bound = parseBound("availability >= 99.5% in crash", {
      word: "in",
      what: "faults",
      names: ["crash"],
    });
    if ("problem" in bound) throw new Error(bound.problem);
    expect([0.995, 0.9949, null].map((value) => meets(bound, value))).toEqual([true, false, false]);
  });
});

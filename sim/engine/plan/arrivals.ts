/** Computes when operations arrive in an open-loop workload, whose rate may change over time. */
import type { Plan } from "../contract/plan.ts";
import type { Rate, Traffic } from "../contract/traffic.ts";
import type { Draw } from "../kernel/draw.ts";
import { wholeMicros } from "../world/quantities/quantity-text.ts";
import { samplingFactorOf } from "./sampling-factor.ts";
import type { Scenario } from "./scenario/scenario.ts";

export type ArrivalProcess = Pick<Traffic, "rate" | "fromMs" | "untilMs" | "clients" | "operations">;

export function arrivalsOf({ workload, phases }: Scenario, rate: Rate): ArrivalProcess {
  const { clients, operations, beginsMs = 0, warmUpMs = 0 } = workload;
  const untilMs = phases.safetyMs + phases.settleMs / 2;
  return { rate, fromMs: beginsMs - warmUpMs, untilMs, clients, operations };
}

interface Period {
  readonly fromMs: number;
  readonly perSecond: number;
  /** How much `perSecond` changes per second. */
  readonly slope: number;
  /** The expected number of arrivals in the period. It is always positive. */
  readonly count: number;
}

function periodsOf({ rate, fromMs, untilMs }: ArrivalProcess): Period[] {
  const periods: Period[] = [];
  let last = { atMs: 0, perSecond: rate.perSecond };
  function lineTo(atMs: number, target: number): void {
    const startMs = Math.max(last.atMs, fromMs);
    const seconds = (Math.min(atMs, untilMs) - startMs) / 1000;
    if (seconds > 0) {
      const slope = (1000 * (target - last.perSecond)) / (atMs - last.atMs);
      const perSecond = last.perSecond + (slope * (startMs - last.atMs)) / 1000;
      const count = (perSecond + (slope * seconds) / 2) * seconds;
      if (count > 0) periods.push({ fromMs: startMs, perSecond, slope, count });
    }
    last = { atMs: Math.max(atMs, last.atMs), perSecond: target };
  }
  for (const { atMs, perSecond, rampMs } of rate.changes ?? []) {
    lineTo(atMs, last.perSecond);
    lineTo(atMs + rampMs, perSecond);
  }
  lineTo(untilMs, last.perSecond);
  return periods;
}

/**
 * The time by which `count` arrivals of a period are expected. On a ramp, this solves count = rate * t +
 * slope * t² / 2.
 */
function timeMsOf({ fromMs, perSecond, slope }: Period, count: number): number {
  if (count <= 0) return fromMs;
  if (slope === 0) return fromMs + (1000 * count) / perSecond;
  const reached = Math.sqrt(Math.max(0, perSecond * perSecond + 2 * slope * count));
  return fromMs + (2000 * count) / (perSecond + reached);
}

/**
 * Returns a function that yields the due times of the client with a given index. Each client has an equal
 * share of the rate. Independent Poisson processes add up to a Poisson process, so each machine and the whole
 * cluster see one too.
 */
export function dueTimesOf(arrivals: ArrivalProcess): (place: number, draw: Draw) => Generator<number> {
  const { rate, clients, operations, untilMs } = arrivals;
  const periods = periodsOf(arrivals);
  return function* (place, draw) {
    // The next arrival's position, as the expected number of arrivals before it. It is converted to a time
    // with the current rate.
    let intervals = 0;
    let [current, countBefore] = [0, 0];
    for (let index = 0; index < operations; index++) {
      if (rate.arrivals === "even") intervals = index * clients + place;
      else intervals -= clients * Math.log(1 - draw.at(index + 1).uniform("arrival"));
      let period = periods[current];
      for (; period !== undefined && intervals >= countBefore + period.count; period = periods[++current])
        countBefore += period.count;
      const atMs = period === undefined ? untilMs : wholeMicros(timeMsOf(period, intervals - countBefore));
      if (atMs >= untilMs) return;
      yield atMs;
    }
  };
}

export function arrivalCount(arrivals: ArrivalProcess): number {
  const count = periodsOf(arrivals).reduce((sum, period) => sum + period.count, 0);
  return Math.min(Math.round(count), arrivals.clients * arrivals.operations);
}

/** The expected number of operations in a run, without the final reads. */
export function scenarioOperationCount(scenario: Scenario): number {
  const { rate, clients, operations } = scenario.workload;
  if (rate === undefined) return clients * operations;
  const factor = samplingFactorOf(scenario);
  return Math.round(
    arrivalCount({ ...arrivalsOf(scenario, rate), operations: operations * factor }) / factor,
  );
}

/** The number of operations that a plan lists, plus the expected number from its `traffic`. */
export function planOperationCount({ operations, traffic }: Plan): number {
  return operations.length + (traffic === undefined ? 0 : arrivalCount(traffic));
}

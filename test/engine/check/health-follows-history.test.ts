import { describe, expect, test } from "vitest";
import { healthFollowsHistory } from "../../../sim/cache/invariants/health-follows-history.ts";
import type { IncarnationHealth } from "../../../sim/engine/contract/health-ledger.ts";
import { history, record } from "./history-builder.ts";

/** What n1 noted of n2: latency (or - for no answer), what it counts as then, and the mean. */
type Noted = readonly [latency: number | "-", status: string, meanMs: number | null];

function summaries(...noted: readonly Noted[]): readonly string[] {
  return summariesOf([life(noted)]);
}

function life(noted: readonly Noted[], peer = "n2", incarnation = 1): IncarnationHealth {
  const notes = noted.map(([latency, status, meanMs], index) => {
    return {
      peer,
      latencyMs: latency === "-" ? null : latency,
      status,
      meanMs,
      atUs: (index + 1) * 1_000_000,
    };
  });
  return { machine: "n1", incarnation, notes };
}

function summariesOf(health: readonly IncarnationHealth[]): readonly string[] {
  return healthFollowsHistory.check({ ...record(history()), health }).map(({ summary }) => summary);
}

describe("the invariant that checks a node's health status for a peer", () => {
  test("accepts a status that follows from the ping responses and timeouts", () => {
    expect(
      summaries(
        [4, "healthy", 4],
        [8, "healthy", 6],
        ["-", "degraded", 6],
        ["-", "degraded", 6],
        ["-", "degraded", 6],
        ["-", "unhealthy", 6],
        [2, "degraded", 4],
        [4, "healthy", 4],
      ),
    ).toEqual([]);
  });

  test("uses the thresholds of the plan", () => {
    const notes = life([
      ["-", "healthy", null],
      ["-", "unhealthy", null],
      [4, "healthy", 4],
    ]);
    const run = record(history());
    const thresholds = { degradedAfter: 2, unhealthyAfter: 2, healthyAfter: 1 };
    const set = { ...run, plan: { ...run.plan, thresholds }, health: [notes] };
    expect(healthFollowsHistory.check(set)).toEqual([]);
    expect(healthFollowsHistory.check({ ...run, health: [notes] })).toHaveLength(1);
  });

  test("accepts a reset of the status if the test plan removes that peer from the cluster", () => {
    const notes = life([
      ["-", "degraded", null],
      [4, "healthy", 4],
      ["-", "degraded", null],
      [8, "degraded", 8],
      [4, "healthy", 6],
    ]);
    const run = record(history());
    const cluster = { ...run.plan.cluster, discovery: true };
    const changes = [{ atMs: 1, drain: ["n2"] }];
    expect(
      healthFollowsHistory.check({ ...run, plan: { ...run.plan, cluster, changes }, health: [notes] }),
    ).toEqual([]);
    expect(healthFollowsHistory.check({ ...run, health: [notes] })).toHaveLength(1);
  });

  test("reports a degraded peer marked healthy after a single response", () => {
    expect(summaries(["-", "degraded", null], [4, "healthy", 4])).toEqual([
      "at 2000.000 ms n1, life 1, counts n2 as healthy, with a mean latency of 4.000 ms; its checks make it degraded, " +
        "with a mean latency of 4.000 ms",
    ]);
  });

  test("reports a peer still marked degraded after two responses", () => {
    expect(summaries(["-", "degraded", null], [4, "degraded", 4], [4, "degraded", 4])).toHaveLength(1);
  });

  test("reports a mean latency of NaN", () => {
    expect(summaries([4, "healthy", Number.NaN])).toHaveLength(1);
  });

  test("tracks each peer and each incarnation separately", () => {
    const silent: readonly Noted[] = [["-", "degraded", null]];
    expect(summariesOf([life(silent), life(silent, "n3"), life([[4, "healthy", 4]], "n2", 2)])).toEqual([]);
  });
});

test("the health status check reports nothing if no health data was recorded", () => {
  expect(healthFollowsHistory.check(record(history()))).toEqual([]);
});

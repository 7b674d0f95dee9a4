import type { Draw } from "../../kernel/draw.ts";
import { type LatencyModel, latencySampler } from "../../world/network/latency.ts";
import type { Round } from "../../contract/workload.ts";
import type { Scenario } from "../scenario/scenario.ts";

/**
 * How many typical message delays a burst lasts: long enough for the first operation to be half done when the
 * last one begins.
 */
const BURST_DELAYS = 4;

/**
 * The fraction of rounds that are short if the workload sets `isHasty`. `SHORT_BURSTS` is the range of their
 * lengths, in multiples of a burst (a period in which all clients act almost at once).
 */
const SHORT_SHARE = 0.7;
const SHORT_BURSTS = { min: 0.5, max: 5 };

/**
 * Draws when the clients act. Time is divided into rounds, in each of which every client acts once. In most
 * rounds each client chooses its own moment. In a burst all of them act within a few message delays, because
 * many defects only show when operations on one key overlap, or when a fault begins in the middle of them.
 *
 * The rounds are in time order and do not overlap.
 */
export function drawRounds({ workload, network, phases }: Scenario, draw: Draw): Round[] {
  if (workload.rate !== undefined) return [];
  const { operations, gap, bursts, beginsMs = 0 } = workload;
  // Clients stay active for half of the settle phase, so that some operations reach a system that is still
  // recovering.
  const activeMs = phases.safetyMs + phases.settleMs / 2 - beginsMs;
  const burstMs = Math.max(1, BURST_DELAYS * typicalDelayMs(network));
  const lengthsMs = workload.isHasty === true ? drawHasty(operations, activeMs, burstMs, draw) : [];
  const rounds: Round[] = [];
  let startMs = beginsMs;
  for (let i = 0; i < operations; i++) {
    const at = draw.at(i);
    const evenMs = lengthsMs[i] ?? activeMs / operations;
    const lengthMs = gap === undefined ? evenMs : at.between("gap", gap.min, gap.max);
    if (at.uniform("burst") < bursts && burstMs < lengthMs) {
      const burstStartMs = startMs + at.between("start", 0, lengthMs - burstMs);
      rounds.push({ startMs: burstStartMs, lengthMs: burstMs, isBurst: true });
    } else {
      rounds.push({ startMs, lengthMs, isBurst: false });
    }
    startMs += lengthMs;
  }
  return rounds;
}

/**
 * Draws round lengths for a workload with `isHasty`. Most rounds are very short, so that operations overlap
 * unfinished earlier ones. The remaining rounds share the rest of the time.
 */
function drawHasty(operations: number, activeMs: number, burstMs: number, draw: Draw): number[] {
  const { min, max } = SHORT_BURSTS;
  const shortMs = Array.from({ length: operations }, (_, i) =>
    draw.at(i).uniform("short") < SHORT_SHARE ? draw.at(i).between("length", min, max) * burstMs : 0,
  );
  const longCount = shortMs.filter((ms) => ms === 0).length;
  const leftMs = activeMs - shortMs.reduce((sum, ms) => sum + ms, 0);
  const evenMs = activeMs / operations;
  // Fall back to rounds of equal length if no round is long, or if the short rounds are on average longer
  // than equal rounds would be.
  if (longCount === 0 || leftMs < longCount * evenMs) return [];
  return shortMs.map((ms) => (ms === 0 ? leftMs / longCount : ms));
}

/**
 * The typical one-way message delay on the slowest kind of link: within a zone, between zones, or between
 * regions.
 */
export function typicalDelayMs({ latency, crossZone, regions }: Scenario["network"]): number {
  const roundTripsMs = Object.values(regions?.roundTrips ?? {}).flatMap((row) => Object.values(row));
  const usualMs = Math.max(middleMs(latency), ...roundTripsMs.map((ms) => ms / 2));
  return crossZone?.latency === undefined ? usualMs : Math.max(usualMs, middleMs(crossZone.latency));
}

function middleMs(latency: LatencyModel): number {
  switch (latency.kind) {
    case "constant":
      return latency.ms;
    case "uniform":
      return (latency.minMs + latency.maxMs) / 2;
    case "exponential":
      return latency.meanMs;
    case "lognormal":
      return latency.medianMs;
    case "pareto":
    case "mixture":
    case "empirical":
      return latencySampler(latency)(0.5);
  }
}

import type { Draw } from "../../kernel/draw.ts";
import { type LatencyModel, latencySampler } from "../../world/network/latency.ts";
import type { Round } from "../../contract/workload.ts";
import type { Scenario } from "../scenario/scenario.ts";

/**
 * How many typical message delays a burst lasts: long enough for the first operation to be half done when the
 * last one begins.
 */
const BURST_DELAYS = 4;

/** In a hasty workload, the share of rounds that are short, and how many bursts such a round is long. */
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
  // Clients also act after the safety phase, so that they meet a recovering system. The rest of the time is
  // quiet.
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
 * Most rounds follow each other at once, so that clients act while what others began before is still half done. The
 * others share the rest of the time.
 */
function drawHasty(operations: number, activeMs: number, burstMs: number, draw: Draw): number[] {
  const { min, max } = SHORT_BURSTS;
  const shortMs = Array.from({ length: operations }, (_, i) =>
    draw.at(i).uniform("short") < SHORT_SHARE ? draw.at(i).between("length", min, max) * burstMs : 0,
  );
  const longCount = shortMs.filter((ms) => ms === 0).length;
  const leftMs = activeMs - shortMs.reduce((sum, ms) => sum + ms, 0);
  const evenMs = activeMs / operations;
  // Where bursts are as long as the rounds would be, there is no time to be gained.
  if (longCount === 0 || leftMs < longCount * evenMs) return [];
  return shortMs.map((ms) => (ms === 0 ? leftMs / longCount : ms));
}

/** If some links are slower than others, a burst is as long as they need. */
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

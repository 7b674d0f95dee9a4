/**
 * Hedged reads: contact only as many replicas as needed, and the others only if those are slow (J. Dean, L.
 * Barroso, "The tail at scale", Communications of the ACM 56(2), 2013). Latency is bounded by the slowest
 * chosen replica, or by the hedging delay plus one round trip.
 */
import type { Atom } from "@phyxius/atom";
import type { Clock, TimerHandle } from "@phyxius/clock";
import { type Hooks, sizeOf } from "../../base/hooks.ts";
import { Histogram } from "../../base/observe/histogram.ts";
import type { PolicyParameter } from "../../base/policy-parameters.ts";
import type { CacheState, NodeInfo, NodeStatus } from "../../base/state.ts";
import { after } from "../../base/timers.ts";

export const HEDGE: PolicyParameter = {
  name: "hedge",
  summary:
    "a read goes to only as many replicas as it needs, and to the others once it takes longer than this percentile of recent response times; " +
    "0 sends it to all at once",
  min: 0,
  maxFor: () => 100,
  usualFor: () => 0,
};

export interface Hedging {
  /**
   * Returns the indexes of `targets` in the order in which to contact them: by health status, then by latency
   * (unmeasured first), then by index.
   */
  order(targets: readonly string[]): readonly number[];
  nowMs(): number;
  note(latencyMs: number): void;
  /** Calls back once, when it is time to contact the remaining replicas. */
  later(widen: () => void): TimerHandle;
}

export interface HedgingOptions {
  readonly state: Atom<CacheState>;
  readonly clock: Clock;
  /** The latency percentile after which to hedge: above 0, and at most 100. */
  readonly percentile: number;
  /** The hedging delay to use until a latency has been measured. */
  readonly usualMs: number;
  readonly hooks: Pick<Hooks, "sizes">;
}

const RANK: Readonly<Record<NodeStatus, number>> = { healthy: 0, degraded: 1, unhealthy: 2 };

export function createHedging({ state, clock, percentile, usualMs, hooks }: HedgingOptions): Hedging {
  const latencies = new Histogram(sizeOf(hooks, "answerTimes"));

  return {
    order(targets) {
      const { nodes } = state.deref();
      const infos = targets.map((target) => nodes.get(target));
      return [...targets.keys()].sort((a, b) => compareNodes(infos[a], infos[b]) || a - b);
    },
    nowMs: () => clock.now().monoMs,
    note: (latencyMs) => latencies.record(latencyMs),
    later(widen) {
      const delayMs = latencies.count === 0 ? usualMs : Math.ceil(latencies.quantileMs(percentile / 100));
      return after(clock, delayMs, widen);
    },
  };
}

function compareNodes(a: NodeInfo | undefined, b: NodeInfo | undefined): number {
  const ranks = (a === undefined ? 0 : RANK[a.status]) - (b === undefined ? 0 : RANK[b.status]);
  return ranks !== 0 ? ranks : (a?.avgLatencyMs ?? 0) - (b?.avgLatencyMs ?? 0);
}

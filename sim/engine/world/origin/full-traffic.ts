/**
 * Models the full load on the origin (the backing database) when a run simulates only a sample of the
 * traffic. If each sampled query carried the work of hundreds, the queue would see bursts that real traffic
 * does not have. So sampled queries only set the rate of a full-size Poisson stream. They add no work
 * themselves, and wait as long as a query of that stream would.
 */
import type { Draw } from "../../kernel/draw.ts";
import { BackgroundQueue } from "./background-queue.ts";
import { createLoadEstimator } from "./load-estimator.ts";
import { originCapacity, type OriginSettings } from "./origin-settings.ts";

export interface OriginSampling {
  readonly factor: number;
  /** The times at which faults begin or end, or the request rate changes. */
  readonly changesMs: readonly number[];
}

export interface FullTraffic {
  /** Counts a sampled query that represents `weight` real ones. */
  note(nowUs: number, weight: number, patienceUs: number | undefined): void;
  queueAt(nowUs: number): BackgroundQueue;
}

const TICK_US = { min: 5000, max: 100_000 };
/** The smoothing factor of the moving average of the share of callers that give up. */
const SMOOTHING = 0.05;

export function createFullTraffic(
  settings: OriginSettings,
  { factor, changesMs }: OriginSampling,
  draw: Draw,
): FullTraffic {
  const queue = new BackgroundQueue(settings, draw);
  // Choose the tick length so that a saturated origin gets one sampled query every two ticks.
  const tickUs = Math.min(TICK_US.max, Math.max(TICK_US.min, (500_000 * factor) / originCapacity(settings)));
  let estimate: ReturnType<typeof createLoadEstimator> | undefined;
  let [tickEndUs, sampledCount, queryCount, impatientShare, patienceUs] = [0, 0, 0, 0, 0];

  function queueAt(nowUs: number): BackgroundQueue {
    if (estimate === undefined) return queue;
    for (; tickEndUs <= nowUs; tickEndUs += tickUs) {
      queue.advance(tickEndUs);
      queue.setLoad({ perUs: (factor * estimate(sampledCount)) / tickUs, impatientShare, patienceUs });
      sampledCount = 0;
    }
    queue.advance(nowUs);
    return queue;
  }

  return {
    queueAt,
    note(nowUs, weight, ownPatienceUs) {
      if (estimate === undefined) {
        estimate = createLoadEstimator(changesMs.map((ms) => Math.floor((1000 * ms - nowUs) / tickUs)));
        tickEndUs = nowUs + tickUs;
      }
      queueAt(nowUs);
      sampledCount += weight / factor;
      impatientShare +=
        Math.max(SMOOTHING, 1 / ++queryCount) * (Number(ownPatienceUs !== undefined) - impatientShare);
      patienceUs = ownPatienceUs ?? patienceUs;
    },
  };
}

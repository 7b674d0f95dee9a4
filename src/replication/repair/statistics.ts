import { type BackgroundKit, type BackgroundProcess, createPeriodicProcess } from "./background.ts";

export function createStatisticsProcess(kit: BackgroundKit): BackgroundProcess {
  return createPeriodicProcess(kit, {
    name: "statistics",
    reminder: "aggregate_stats",
    everyMs: kit.timing.statisticsMs,
    work() {
      kit.emit({ type: "cache.stats.snapshot", operation: null, stats: kit.statistics() });
    },
  });
}

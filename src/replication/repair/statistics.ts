import {
  type BackgroundKit,
  type BackgroundProcess,
  createPeriodicProcess,
  somewhereWithin,
} from "./background.ts";

export function createStatisticsProcess(kit: BackgroundKit): BackgroundProcess {
  const { statisticsMs } = kit.timing;
  return createPeriodicProcess({
    name: "statistics",
    emit: kit.emit,
    reminder: "aggregate_stats",
    everyMs: statisticsMs,
    firstMs: somewhereWithin(statisticsMs, kit.random),
    work() {
      kit.emit({ type: "cache.stats.snapshot", operation: null, stats: kit.statistics() });
    },
  });
}

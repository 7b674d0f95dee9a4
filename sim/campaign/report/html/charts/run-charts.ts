import { countOverTime, INTERVALS_MAX, timelineOf } from "../../../../engine/check/measures/timeline.ts";
import { workloadOperations } from "../../../../engine/check/measures/workload-operations.ts";
import type { RunRecord } from "../../../../engine/contract/invariant.ts";
import { chartFigure } from "./draw-chart.ts";
import { timeCharts } from "./time-charts.ts";

const OPERATIONS_PER_INTERVAL = 5;
const INTERVALS_MIN = 10;

/** The section of a run's page with its charts over time. Empty if the run has too few operations to plot. */
export function runChartsSection(record: RunRecord): string {
  const intervalCount = Math.floor(workloadOperations(record).length / OPERATIONS_PER_INTERVAL);
  if (intervalCount < INTERVALS_MIN) return "";
  const timeline = timelineOf([countOverTime(record, Math.min(INTERVALS_MAX, intervalCount))]);
  const figures = timeCharts([{ name: record.plan.policy, timeline }]).map(chartFigure);
  return `<section class="card" id="over-time" aria-labelledby="over-time-title"><h2 id="over-time-title">Over time</h2>
<div class="charts">${figures.join("\n")}</div></section>`;
}

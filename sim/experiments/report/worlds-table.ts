import { measureByName } from "../../engine/check/measures/index.ts";
import type { Measure } from "../../engine/check/measures/measure.ts";
import type { Outcome } from "../../engine/run/outcome.ts";
import { createSampler, type Estimate, withFailures } from "../study/statistics.ts";
import { titledLines } from "../../campaign/report/text/columns.ts";
import type { Page } from "../../campaign/report/text/page.ts";
import { visible } from "../../campaign/report/text/visible.ts";

export interface ComparedWorlds {
  readonly scenario: string;
  readonly simulated: readonly Outcome[];
  readonly real: readonly Outcome[];
}

const MEASURES = ["read-p50", "read-p99", "write-p50", "write-p99", "availability", "recovery"];

/** Renders simulated and real measurements side by side, each value with its 95% confidence interval. */
export function renderWorlds(rows: readonly ComparedWorlds[], page: Page): string[] {
  const lines = rows.flatMap(({ scenario, simulated, real }) =>
    MEASURES.flatMap((name, index) => {
      const measure = measureByName(name);
      if (measure === undefined) return [];
      const estimates = [simulated, real].map((outcomes) => estimateText(measure, outcomes));
      return [[index === 0 ? visible(scenario) : "", name.replace("-", " "), ...estimates]];
    }),
  );
  return titledLines(["scenario", "measure", "simulated", "real"], lines, page, [
    "left",
    "left",
    "right",
    "right",
  ]);
}

function estimateText(measure: Measure, outcomes: readonly Outcome[]): string {
  const estimated = createSampler(outcomes.length).estimate(measure, outcomes.map(measure.figure));
  const ranked = withFailures(estimated);
  if (ranked.value === Infinity) return "failed";
  return ranked.value === null ? "-" : text(measure, ranked, outcomes.length > 1);
}

function text({ unit }: Measure, { value, low, high }: Estimate, hasInterval: boolean): string {
  const [scale, word] = unit === "share" ? [100, "%"] : [1, "ms"];
  const digits = (number: number): string => {
    if (number === Infinity) return "failed";
    const scaled = number * scale;
    return scaled < 10 ? scaled.toFixed(1) : scaled.toFixed(0);
  };
  return `${digits(value ?? 0)} ${word}${hasInterval ? ` (${digits(low)} to ${digits(high)})` : ""}`;
}

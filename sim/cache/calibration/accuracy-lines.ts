import { alignedLines } from "../../campaign/report/text/columns.ts";
import { visible } from "../../campaign/report/text/visible.ts";
import { groupBy } from "../../engine/kernel/collections.ts";
import type { Calibrated } from "./calibrate-cpu.ts";
import { conditionText } from "./check-costs.ts";

const whole = (rate: number): string => Math.round(rate).toLocaleString("en-US");
const percent = (share: number): string => `${Math.round(100 * share)}%`;

/** Renders the predicted and real throughput in each condition, followed by the prediction error. */
export function accuracyLines({ comparisons, accuracy }: Calibrated): string[] {
  const { mean, p90, worst, meanOfValues, p90OfValues, distinct, misordered } = accuracy;
  const tables = [...groupBy(comparisons, ({ condition }) => conditionText(condition))].flatMap(
    ([title, own]) => [
      title,
      ...alignedLines(
        [
          ["  operations per second", "predicted", "real", "quartiles"],
          ...own.map(({ policy, predicted, real, low, high }) => [
            `  ${visible(policy)}`,
            whole(predicted),
            whole(real),
            `${whole(low)} to ${whole(high)}`,
          ]),
        ],
        ["left", "right", "right", "right"],
      ),
      "",
    ],
  );
  return [
    ...tables,
    `Error of the ratio of two policies: mean ${percent(mean)}, p90 ${percent(p90)}, worst ${percent(worst)}`,
    `Error of the throughput itself: mean ${percent(meanOfValues)}, p90 ${percent(p90OfValues)}`,
    `Right order: ${distinct - misordered.length} of the ${distinct} pairs whose quartiles do not overlap`,
    ...misordered.map(([faster, slower]) =>
      visible(
        `  ${faster.policy} is really ${percent(faster.real / slower.real - 1)} ahead of ${slower.policy}: ${conditionText(faster.condition)}`,
      ),
    ),
  ];
}

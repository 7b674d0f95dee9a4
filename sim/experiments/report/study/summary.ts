import type { Conduct } from "../../study/conduct.ts";
import type { StudyReport } from "../../study/explore.ts";
import { counted } from "../../../campaign/report/text/units.ts";
import { cheapestTexts } from "./cheapest.ts";
import { dominatedTexts } from "./dominated.ts";
import { saturationTexts, seriesOf } from "./series.ts";

/** Conclusions from the figures, in sentences that are made from them; how far they can be relied on comes first. */
export function summaryOf(report: StudyReport, conducts: readonly Conduct[]): string[] {
  return [
    ...interruptedText(report),
    ...fewSeeds(report),
    ...unfinished(report),
    ...seriesOf(report).flatMap(saturationTexts),
    ...cheapestTexts(report, conducts),
    ...dominatedTexts(report, conducts),
    ...precisionText(report),
  ];
}

function interruptedText({ isInterrupted, seeds }: StudyReport): string[] {
  return isInterrupted
    ? [`Interrupted: this is what ${counted(seeds, "seed")} gave, fewer than were asked for.`]
    : [];
}

/** Percentile intervals of so few runs hold the truth less often than they say. */
const SEEDS_ENOUGH = 20;

function fewSeeds({ seeds }: StudyReport): string[] {
  return seeds >= SEEDS_ENOUGH
    ? []
    : [
        `Intervals from ${counted(seeds, "seed")} are too narrow: run ${SEEDS_ENOUGH} or more before you rely on them.`,
      ];
}

function unfinished({ rows }: StudyReport): string[] {
  return rows.flatMap(({ policy, condition, failed: { count, first } }) =>
    first === null
      ? []
      : [
          `${policy} could not finish ${counted(count, "run")} (${condition}), first of seed ${first.seed}: ${first.why}. Its ` +
            "figures are those of the other runs.",
        ],
  );
}

function precisionText({ precision, seeds }: StudyReport): string[] {
  if (precision === null) return [];
  const { wanted, reached, isReached, worst } = precision;
  const [asked, got] = [percent(wanted), percent(reached)];
  return isReached
    ? [`All intervals are within ${asked} of their values after ${counted(seeds, "seed")}.`]
    : [
        `The precision of ${asked} was not reached with ${counted(seeds, "seed")}: the widest interval, that of ` +
          `${worst}, is within ${got}. Allow more seeds, or take that measure out.`,
      ];
}

function percent(share: number): string {
  return `${Number((share * 100).toPrecision(3))}%`;
}

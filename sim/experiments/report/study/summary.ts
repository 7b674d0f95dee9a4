import type { JudgedCandidate } from "../../study/cheapest.ts";
import { type Conduct, lossesOf } from "../../study/conduct.ts";
import type { StudyReport } from "../../study/explore.ts";
import { counted } from "../../../campaign/report/text/units.ts";
import { dominatedTexts } from "./dominated.ts";
import { endlessText, measured, percent } from "./figures.ts";
import { lossText } from "./promises.ts";
import { saturationTexts, seriesOf } from "./series.ts";

/** Conclusions from the figures, in sentences that are made from them; how far they can be relied on comes first. */
export function summaryOf(report: StudyReport, conducts: readonly Conduct[]): string[] {
  return [
    ...interruptedText(report),
    ...fewSeeds(report),
    ...modelTexts(report),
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

function modelTexts({ rows }: StudyReport): string[] {
  const texts = rows.flatMap(({ estimates }) =>
    estimates.flatMap(({ model }) => {
      if (model === undefined || model.cpu === "none") return [];
      const factor = Number((1 + model.error).toFixed(2));
      const tie = `Policies within a factor of ${factor} count as equal in throughput, and in latency if clients never pause.`;
      return model.cpu === "calibrated"
        ? `Throughput is calibrated (${model.source}). On real servers that shared that computer, 9 of 10 ratios between policies were within ` +
            `${percent(model.error)} of the prediction, and 9 of 10 values within ${percent(model.valueError ?? 0)}. ${tie}`
        : `Throughput is not calibrated: with assumed CPU costs it counts messages, and does not rank policies. ${tie} "cache-sim calibrate --cpu" measures the costs.`;
    }),
  );
  return [...new Set(texts)];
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

/** The cheapest policy that meets all bounds, and what became of the others; each with what it gives up. */
function cheapestTexts(report: StudyReport, conducts: readonly Conduct[]): string[] {
  const { search, conditions, seeds } = report;
  if (search === null) return [];
  const { cheapest, candidates, cost, unseen } = search;
  const losses = new Map(conducts.map((conduct) => [conduct.policy, lossText(lossesOf(conduct, conducts))]));
  const isSame = [...losses.values()].every((loss) => loss === "");
  const givenUp = (policy: string): string => {
    if (isSame) return "";
    const loss = losses.get(policy) ?? "";
    return loss === "" ? " It gives up nothing that another one promises." : ` It gives up ${loss}.`;
  };
  const mean = conditions.length > 1 ? ", the mean over the conditions" : "";
  const chosen = candidates.find(({ policy }) => policy === cheapest);
  const rest = unseen.map(
    ({ bound, measure, atMost }) =>
      ` As for "${bound}": none in ${counted(seeds, "run")}, so at most ${measured(measure, atMost)} with 95% confidence.`,
  );
  const first =
    chosen === undefined
      ? "No policy meets all bounds."
      : `${chosen.policy} is the cheapest that meets all bounds: ${measured(cost, chosen.cost)} ${cost}${mean}.${givenUp(chosen.policy)}${rest.join("")}`;
  const others = candidates
    .filter(({ policy }) => policy !== cheapest)
    .map((candidate) =>
      candidate.eliminatedBy === null
        ? `${candidate.policy} meets them too, for ${measured(cost, candidate.cost)} ${cost}.${givenUp(candidate.policy)}`
        : eliminatedText(candidate.policy, candidate.eliminatedBy, report.seeds),
    );
  return [first, ...others];
}

function eliminatedText(
  policy: string,
  { bound, condition, value, endlessCount, isCertain }: NonNullable<JudgedCandidate["eliminatedBy"]>,
  seeds: number,
): string {
  if (bound === null)
    return `${policy} is out: it could not finish ${counted(value ?? 0, "run")} (${condition}).`;
  const name = bound.split(/\s|[<>=]/)[0] ?? "";
  const found = `${endlessCount === undefined ? measured(name, value) : endlessText(endlessCount)} (${condition})`;
  return isCertain
    ? `${policy} misses "${bound}": ${found}.`
    : `${policy} may miss "${bound}": ${found}, but its interval from ${counted(seeds, "seed")} crosses the bound.`;
}

import { failureOf } from "../../study/study-row.ts";
import { count, counted } from "../../../campaign/report/text/units.ts";
import { listed } from "../../../engine/check/wording.ts";
import type {
  BoundVerdict,
  Confirmation,
  Elimination,
  JudgedBound,
  JudgedCandidate,
  Tie,
} from "../../study/cheapest.ts";
import { type Conduct, risksOf } from "../../study/conduct.ts";
import type { StudyReport } from "../../study/explore.ts";
import { SEEDS_ENOUGH, unseenOf } from "../../study/statistics.ts";
import { baselineComparisonText, endlessTexts } from "./baseline-comparison.ts";
import { endlessText, measured, percent, valueText, withInterval } from "./figures.ts";
import { riskText } from "./risks.ts";

/** The conclusion of a study, with which its report begins in every format. */
export interface StudyConclusion {
  readonly headline: string;
  readonly reasons: readonly string[];
  readonly others: readonly string[];
}

export function answerOf(report: StudyReport, conducts: readonly Conduct[]): StudyConclusion {
  const { search, seeds } = report;
  if (search === null) return withoutBounds(report, conducts);
  const { cheapest, candidates, cost, ties = [] } = search;
  const risks = (policy: string): string => riskText(risksOf(report, conducts, policy));
  const others = candidates
    .filter(({ policy }) => policy !== cheapest)
    .map((candidate) => {
      const { policy, eliminatedBy, confirmation } = candidate;
      if (confirmation?.result === "refuted")
        return `${policy} met all bounds on seeds 1 to ${seeds}, but is not recommended. ${freshText(confirmation)}`;
      if (eliminatedBy !== null) return eliminatedText(candidate, eliminatedBy, seeds);
      if (candidate.cost === null)
        return `${policy} cannot be ranked: its ${cost} has no finite value in some condition.`;
      return `${policy} also meets all bounds, at a cost of ${measured(cost, candidate.cost)} ${cost}. ${risks(policy)}`.trimEnd();
    });
  const chosen = candidates.find(({ policy }) => policy === cheapest);
  if (chosen === undefined) return { headline: noWinnerText(search), reasons: [], others };
  const cheaper = candidates
    .filter((each) => isUndecided(each) && (each.cost ?? Infinity) < (chosen.cost ?? 0))
    .map(({ policy }) => policy);
  const reasons = [
    ...(chosen.bounds?.map(metText) ?? unseenTexts(search)),
    confirmationText(chosen.confirmation),
    risks(chosen.policy) ||
      (candidates.length > 1 ? "It has every guarantee of the other policies in this study." : ""),
    ...ties.map((tie) => tieText(tie, chosen, search)),
    cheaper.length === 0 ? "" : `More seeds may change this answer: ${listed(cheaper)} would be cheaper.`,
  ];
  return {
    headline: (search.isConfirmed === true ? "" : "Provisional: ") + winnerText(report, search, chosen),
    reasons: reasons.filter((text) => text !== ""),
    others,
  };
}

const NO_BOUNDS = 'The study has no bounds, so it recommends no policy. Add some, such as "lost-writes = 0".';

/** The conclusion of a study without bounds. It has no winner, so it says how each policy differs from the baseline. */
function withoutBounds(report: StudyReport, conducts: readonly Conduct[]): StudyConclusion {
  const { policies, rows, baseline, seeds } = report;
  const others = policies.flatMap((policy) => {
    const failure = failureOf(rows, policy);
    if (failure !== null) return [`${policy} ${failure}.`];
    const row = rows.find((each) => each.policy === policy && each.unsupported !== undefined);
    return row?.unsupported === undefined ? [] : [unsupportedText(policy, row.unsupported, row.condition)];
  });
  const comparisons = policies.flatMap((policy) => {
    const text = policy === baseline ? null : baselineComparisonText(report, policy);
    return text === null ? [] : [`${text} ${riskText(risksOf(report, conducts, policy))}`.trimEnd()];
  });
  const reasons = [...comparisons, ...endlessTexts(report)];
  if (comparisons.length === 0) return { headline: NO_BOUNDS, reasons, others };
  return {
    headline: `Compared with ${baseline} over ${counted(seeds, "seed")}:`,
    reasons,
    others: [...others, NO_BOUNDS],
  };
}

function isUndecided({ eliminatedBy, bounds = [] }: JudgedCandidate): boolean {
  return (
    eliminatedBy?.isCertain === false &&
    bounds.every(
      ({ verdict, estimate }) =>
        verdict === "met" || (verdict !== "no-evidence" && estimate.shortRun === undefined),
    )
  );
}

function noWinnerText({ candidates, cost }: BoundVerdict): string {
  if (candidates.some(({ eliminatedBy }) => eliminatedBy === null))
    return `No policy can be recommended by ${cost}.`;
  const isOpen = candidates.some(({ eliminatedBy }) => eliminatedBy?.isCertain === false);
  return isOpen ? "No policy meets all bounds. Some verdicts are still open." : "No policy meets all bounds.";
}

function winnerText(
  { conditions, seeds }: StudyReport,
  { cost, ties = [] }: BoundVerdict,
  chosen: JudgedCandidate,
): string {
  const price = `${measured(cost, chosen.cost)} ${cost}${conditions.length > 1 ? ", the mean over the conditions" : ""}`;
  if (ties.length === 0) return `${chosen.policy} is the cheapest that meets all bounds: ${price}.`;
  const tied = listed(ties.map(({ policy }) => policy));
  return `${chosen.policy} meets all bounds at a cost of ${price}, but ${counted(seeds, "seed")} cannot separate it from ${tied}.`;
}

function tieText(
  { policy, seedsNeeded }: Tie,
  chosen: JudgedCandidate,
  { candidates }: BoundVerdict,
): string {
  if (seedsNeeded !== null)
    return `About ${count(seedsNeeded)} seeds would separate it from ${policy}, if the measured difference is real.`;
  const isSame = candidates.some((each) => each.policy === policy && each.cost === chosen.cost);
  return `${isSame ? `${policy} costs exactly the same` : `More seeds are unlikely to separate it from ${policy}`}: choose by another measure.`;
}

function confirmationText(confirmation: Confirmation | undefined): string {
  if (confirmation === undefined) return "It has not been confirmed on fresh seeds.";
  const advice = {
    confirmed: "",
    refuted: "",
    undecided: " Raise confirmSeeds to confirm it.",
    "too-few-seeds": ` So few seeds can overlook rare events: set confirmSeeds to ${SEEDS_ENOUGH} or more.`,
  };
  return freshText(confirmation) + advice[confirmation.result];
}

function freshText({ firstSeed, lastSeed, bounds, eliminatedBy }: Confirmation): string {
  const verdict =
    eliminatedBy === null
      ? "it meets all bounds again."
      : eliminatedText({ policy: "it", bounds }, eliminatedBy, lastSeed - firstSeed + 1);
  return `On the fresh seeds ${firstSeed} to ${lastSeed}, ${verdict}`;
}

function metText({ bound, measure, condition, estimate }: JudgedBound): string {
  if (estimate.perRun === undefined)
    return `"${bound}" is met: ${withInterval(measure, estimate)} (${condition}).`;
  const { runCount, worst } = estimate.perRun;
  return `"${bound}" is met: at worst ${measured(measure, worst.value)} (${condition}). It fails in 0 of ${counted(runCount, "run")}, so in at most ${percent(unseenOf(runCount))} of all runs.`;
}

/** Describes the bounds that were met, for reports in the older format, which stores no verdict for each bound. */
function unseenTexts({ unseen }: BoundVerdict): string[] {
  return unseen.map(
    ({ bound, measure, atMost }) => `"${bound}" is met: none seen, at most ${measured(measure, atMost)}.`,
  );
}

function unsupportedText(policy: string, operations: readonly string[], condition: string): string {
  return `${policy} is excluded: it does not support ${listed(operations)}, which the workload uses (${condition}).`;
}

function eliminatedText(
  { policy, bounds = [] }: Pick<JudgedCandidate, "policy" | "bounds">,
  { bound, condition, value, endlessCount, unsupported, failure, isCertain }: Elimination,
  seeds: number,
): string {
  if (unsupported !== undefined) return unsupportedText(policy, unsupported, condition);
  if (failure !== undefined) return `${policy} is excluded: it ${failure}.`;
  if (bound === null)
    return `${policy} is excluded: it could not finish ${counted(value ?? 0, "run")} (${condition}).`;
  const { verdict, estimate, seedsNeeded = null } = bounds.find((each) => each.bound === bound) ?? {};
  if (verdict === "no-evidence")
    return `${policy} has no evidence for "${bound}": its runs gave nothing to measure (${condition}).`;
  const name = bound.split(/\s|[<>=]/)[0] ?? "";
  if (verdict === "undecided" && estimate?.shortRun !== undefined)
    return `${policy} may miss "${bound}" (${condition}), because ${estimate.shortRun.reason}.`;
  if (estimate?.perRun !== undefined) {
    const { runCount, worst, failedCounts } = estimate.perRun;
    const worstText =
      endlessCount === undefined
        ? `at worst ${measured(name, worst.value)} with`
        : `with ${endlessText({ endlessCount })}, first with`;
    return `${policy} misses "${bound}": it fails in ${failedCounts[bound]} of ${counted(runCount, "run")}, ${worstText} seed ${worst.seed} (${condition}).`;
  }
  const figure = estimate === undefined ? measured(name, value) : valueText(name, estimate);
  const found = `${endlessCount === undefined ? figure : endlessText({ endlessCount })} (${condition})`;
  if (isCertain) return `${policy} misses "${bound}": ${found}.`;
  const why =
    estimate?.isOpen === true
      ? `${counted(seeds, "seed")} gave too few samples`
      : `its interval from ${counted(seeds, "seed")} crosses the bound`;
  const advice = seedsNeeded === null ? "" : ` About ${count(seedsNeeded)} seeds would decide it.`;
  return `${policy} may miss "${bound}": ${found} is undecided, because ${why}.${advice}`;
}

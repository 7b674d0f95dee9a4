import { failureOf, seedCountOf, type StudyRow } from "../../study/study-row.ts";
import { count, counted } from "../../../campaign/report/text/units.ts";
import { listed } from "../../../engine/check/wording.ts";
import { groupBy } from "../../../engine/kernel/collections.ts";
import {
  type BoundVerdict,
  type Confirmation,
  type Elimination,
  isUndecided,
  type JudgedBound,
  type JudgedCandidate,
  recommendedIn,
  type Tie,
} from "../../study/cheapest.ts";
import { type Conduct, risksOf } from "../../study/conduct.ts";
import type { StudyReport } from "../../study/explore.ts";
import { MONTHLY_COST } from "../../study/hardware.ts";
import { withCalibrationError } from "../../study/model-error.ts";
import { type Estimate, SEEDS_ENOUGH, unseenOf, withFailures } from "../../study/statistics.ts";
import { ONLY } from "../../study/study.ts";
import { cheapestFirst } from "../../study/ranking.ts";
import { decidingIn, triedBefore } from "./deciding.ts";
import { dollars, endlessText, measured, percent, valueText, withInterval } from "./figures.ts";
import { riskText } from "./risks.ts";
import { measureByName } from "../../../engine/check/measures/index.ts";

/** The conclusion of a study, which follows its figures and assumptions in every format. */
export interface StudyConclusion {
  readonly headline: string;
  readonly reasons: readonly string[];
  readonly others: readonly string[];
}

/**
 * Gives the decision, then the bound that decided, and then the caveats. The terminal cuts the last reasons,
 * so the bounds that decided nothing come after those.
 *
 * @param caveats sentences about the model and the deployment
 */
export function answerOf(
  report: StudyReport,
  conducts: readonly Conduct[],
  caveats: readonly string[] = [],
): StudyConclusion {
  const { search } = report;
  const risks = (policy: string): string =>
    riskText(conducts.flatMap((each) => (each.policy === policy ? risksOf(each) : [])));
  if (search === null) return { ...withoutBounds(report, risks), reasons: caveats };
  const { candidates } = search;
  const winners = recommendedIn(search).flatMap((name) => candidates.filter(({ policy }) => policy === name));
  const [chosen] = winners;
  const remarksOn = (some: readonly JudgedCandidate[]): string[] =>
    sentencesOf(some.map((each) => [each.policy, remarkOn(report, each, risks(each.policy))]));
  const seeds = seedCountOf(report, (chosen ?? candidates.find(isUndecided))?.policy ?? null);
  if (chosen === undefined) {
    // The terminal shows few of the other remarks, so the candidates that came closest go first.
    const closest = candidates.filter(
      (each) =>
        each.confirmation !== undefined || (each.eliminatedBy?.isCertain === false && !isUndecided(each)),
    );
    return {
      headline: noWinnerText({ ...report, seeds }, search),
      reasons: [...(closest.length === 0 ? sharedMissTexts(candidates) : remarksOn(closest)), ...caveats],
      others: remarksOn(candidates.filter((each) => !closest.includes(each))),
    };
  }
  const { loser } = decidingIn(search);
  const [deciding, rest] = [true, false].map((isDeciding) =>
    chosen.bounds
      .filter(({ bound }) => (bound === loser?.eliminatedBy?.bound) === isDeciding)
      .map((each) => `${chosen.policy} meets "${each.bound}": ${metText(report, each, chosen.confirmation)}`),
  );
  const onEach = (remark: (winner: JudgedCandidate) => string): string[] =>
    sentencesOf(winners.map((each) => [each.policy, remark(each) || null]));
  const hasOneZone = ({ policy }: JudgedCandidate): boolean =>
    report.rows.some((row) => row.policy === policy && needsEveryZone(row));
  const cheaper = candidates.filter((each) => isUndecided(each) && cheapestFirst(each, chosen) < 0);
  return {
    headline:
      (search.isConfirmed === true ? "" : "Provisional: ") +
      (foundText(report, search, chosen) ?? winnerText({ ...report, seeds }, search, winners)),
    reasons: withPronouns(`${chosen.policy} `, [
      ...remarksOn(loser ? [loser] : []),
      ...(deciding ?? []),
      ...onEach(({ policy }) => risks(policy).replace(/^It /, "")),
      ...onEach((each) => (hasOneZone(each) ? NO_ZONE_TOLERANCE : "")),
      ...sentencesOf(
        cheaper.map(({ policy }) => [
          policy,
          "would be preferred if more seeds showed that it meets all bounds.",
        ]),
      ),
      ...caveats,
      ...(report.isQuick ? [] : tieTexts(chosen.policy, search.ties)),
      ...onEach((each) => confirmationText(report, each)),
      ...(winners.length === 1 ? (rest ?? []) : []),
    ]),
    others: remarksOn(candidates.filter((each) => !winners.includes(each) && each !== loser)),
  };
}

/** Replaces the subject of a sentence by "It" if the sentence before has the same subject. */
function withPronouns(subject: string, sentences: readonly string[]): string[] {
  // The name of one candidate can begin with that of another, as "abd (five)" does.
  const hasSubject = (text = ""): boolean => text.startsWith(subject) && !text.startsWith(`${subject}(`);
  return sentences.map((text, place) =>
    hasSubject(text) && hasSubject(sentences[place - 1]) ? `It ${text.slice(subject.length)}` : text,
  );
}

/** Says why a candidate is not recommended, in a phrase that follows its name. */
function remarkOn(report: StudyReport, candidate: JudgedCandidate, risks: string): string | null {
  const { policy, eliminatedBy, confirmation, meetsIn, cost } = candidate;
  const seeds = seedCountOf(report, policy);
  if (confirmation?.result === "refuted")
    return `met all bounds on seeds 1 to ${seeds}, but is not recommended. ${freshText(report, confirmation)}`;
  const where = meetsIn ? ` It meets all bounds in ${listed(meetsIn.map((name) => `"${name}"`))}.` : "";
  if (eliminatedBy !== null) return eliminatedText({ ...report, seeds }, candidate, eliminatedBy) + where;
  if (cost === null && report.search?.cost)
    return `cannot be ranked: its ${report.search.cost} has no finite value in some condition.`;
  if (isByCostAlone(report)) return risks.replace(/^It /, "") || null;
  return risks === "" ? null : `also meets all bounds. ${risks}`;
}

/** Says which bounds to relax if no candidate meets them all. */
function sharedMissTexts(candidates: readonly JudgedCandidate[]): string[] {
  const missed = candidates.flatMap(({ bounds }) => bounds.filter(({ verdict }) => verdict === "missed"));
  return [...groupBy(missed, ({ bound }) => bound)].flatMap(([bound, own]) =>
    own.length === candidates.length && own.length > 1 ? `Every candidate misses "${bound}".` : [],
  );
}

/**
 * Names a policy that violated a guarantee, went untested or could not finish a run. Null if there is none,
 * so the study passes.
 */
export function failureText({ policies, rows, search }: StudyReport): string | null {
  for (const policy of policies) {
    const failure = failureOf(rows, policy);
    if (failure !== null) return `${policy} ${failure}`;
  }
  const unfinished = rows.find(({ failed }) => failed.count > 0);
  if (unfinished !== undefined) return `${unfinished.policy} could not finish a run`;
  const refuted = search?.candidates.find(({ confirmation }) => confirmation?.eliminatedBy?.bound === null);
  const failure = refuted?.eliminatedBy?.failure ?? "could not finish a run";
  return refuted === undefined ? null : `on the fresh seeds, ${refuted.policy} ${failure}`;
}

/** Gives policies with the same remark one sentence, such as "Each of abd and quorum misses ...". */
function sentencesOf(remarks: readonly (readonly [policy: string, remark: string | null])[]): string[] {
  return [...groupBy(remarks, ([, remark]) => remark)].map(
    ([remark, own]) =>
      `${own.length === 1 ? "" : "Each of "}${listed(own.map(([policy]) => policy))} ${remark}`,
  );
}

const NO_ZONE_TOLERANCE =
  'can stop working if one zone fails. To rule that out, add the bounds "read-zone-tolerance >= 1" and "write-zone-tolerance >= 1".';
const needsEveryZone = ({ hasZones, tolerance }: StudyRow): boolean =>
  hasZones === true && (tolerance?.readZones === 0 || tolerance?.writeZones === 0);

const NO_BOUNDS =
  'The study has no bounds and no cost, so it recommends no policy. Add a cost, or a bound such as "availability >= 99%".';

/** Whether a study requires nothing, so that its cost alone decides. */
function isByCostAlone({ search, guarantees }: StudyReport): boolean {
  return guarantees === undefined && search?.candidates.every(({ bounds }) => bounds.length === 0) === true;
}

function withoutBounds(report: StudyReport, risks: (policy: string) => string): StudyConclusion {
  const remarkOn = (policy: string): string | null => {
    const failure = failureOf(report.rows, policy);
    if (failure !== null) return `${failure}.`;
    const row = report.rows.find((each) => each.policy === policy && each.unsupported !== undefined);
    if (row?.unsupported === undefined) return risks(policy).replace(/^It /, "") || null;
    return unsupportedText(row.unsupported, whereText(report, row.condition));
  };
  const others = sentencesOf(report.policies.map((policy) => [policy, remarkOn(policy)]));
  return { headline: NO_BOUNDS, reasons: [], others };
}

/**
 * Names a condition by its parts, as in " (network: calm, faults: none)". Empty if the study has no named
 * condition.
 */
function whereText({ rows }: StudyReport, condition: string): string {
  if (condition === "all") return "";
  const name = condition.replace(/, over a year$/, "");
  const { parts } = rows.find((row) => row.condition === name) ?? {};
  if (parts === undefined) return ` (${condition})`;
  const { cluster, network, faults, workload, sweep = ONLY, point = ONLY } = parts;
  const isYear = name !== condition;
  const texts = Object.entries({ cluster, network, faults: isYear ? ONLY : faults, workload, [sweep]: point })
    .filter(([, entry]) => entry !== ONLY)
    .map(([axis, entry]) => `${axis}: ${entry}`);
  return ` (${[...texts, ...(isYear ? ["over a year"] : [])].join(", ")})`;
}

function foundText(
  { range }: StudyReport,
  search: BoundVerdict,
  chosen: JudgedCandidate,
): string | undefined {
  if (range === undefined || chosen.inRange === undefined) return undefined;
  const { goal, setting, values } = range;
  const { place } = chosen.inRange;
  const price = chosen.monthlyDollars === undefined ? "" : `, for ${dollars(chosen.monthlyDollars)} a month`;
  const designs = search.candidates
    .filter(({ policy, inRange }) => recommendedIn(search).includes(policy) && inRange?.place === place)
    .flatMap(({ inRange }) => inRange?.design ?? []);
  const met = `${listed(designs)} ${designs.length === 1 ? "meets" : "meet"} all bounds with ${setting} = ${values[place]}${price}.`;
  const better = goal === "lowest" ? "lower" : "higher";
  if (goal === "lowest" && Number.parseFloat(String(values[place])) === 0 && place === 0) return met;
  if (place === 0)
    return `${met} That is the ${goal} value of the range, so widen the range if a ${better} one is possible.`;
  const before = triedBefore(search, chosen);
  return before.every(({ eliminatedBy }) => eliminatedBy?.isCertain)
    ? `${met} ${designs.length === 1 ? "It" : designs[0]} does not with ${values[before.at(-1)?.inRange?.place ?? 0]}${before.length > 1 ? `, or any ${better} value that was tried` : ""}.`
    : `${met} A ${better} value may do so too, but these runs do not show it.`;
}

function noWinnerText(
  { range, seeds, isInterrupted }: StudyReport,
  { candidates, cost }: BoundVerdict,
): string {
  if (range && isInterrupted)
    return `Undecided: the search for the ${range.goal} ${range.setting} was interrupted.`;
  if (candidates.some(({ eliminatedBy }) => eliminatedBy === null))
    return `No policy can be recommended by ${cost}.`;
  const open = candidates.filter(({ eliminatedBy }) => eliminatedBy?.isCertain === false);
  if (open.length === 0 && range)
    return `None of the ${new Set(candidates.map(({ inRange }) => inRange?.place)).size} tried values of ${range.setting} from ${range.values[0]} to ${range.values.at(-1)} meets all bounds.`;
  if (open.length === 0) return "No policy meets all bounds.";
  const why = open.every(isUndecided)
    ? `${counted(seeds, "seed")} ${seeds === 1 ? "is" : "are"} too few to`
    : "these runs do not";
  const names = open.length > 5 ? `${open.length} policies` : listed(open.map(({ policy }) => policy));
  return `Undecided: ${names} may meet all bounds, but ${why} show it.`;
}

function winnerText(
  report: StudyReport,
  { cost, candidates, ties }: BoundVerdict,
  winners: readonly JudgedCandidate[],
): string {
  const { conditions, seeds } = report;
  const chosen = winners[0] as JudgedCandidate;
  const { monthlyDollars } = chosen;
  const mean = conditions.length > 1 ? ", averaged over the conditions" : "";
  const price = [
    ...(monthlyDollars === undefined ? [] : [`${dollars(monthlyDollars)} a month for its hardware`]),
    ...(cost === null ? [] : [costText(cost, chosen.cost) + mean]),
  ].join(", and ");
  const names = listed(winners.map(({ policy }) => policy));
  if (winners.length > 1 && price === "")
    return `${names} meet all bounds. The study states no cost, so it does not rank them.`;
  if (winners.length > 1) {
    const runs = ties.some(({ seedsNeeded }) => seedsNeeded !== null) ? counted(seeds, "seed") : "the study";
    return `${names} ${isByCostAlone(report) ? "cost the least" : "meet all bounds"}, and ${runs} cannot show which is cheaper. ${chosen.policy} has ${price}.`;
  }
  if (isByCostAlone(report))
    return `${names} is the cheapest: ${price}. The study has no bounds, so nothing else counts.`;
  const rivals = candidates.filter((each) => each !== chosen);
  if (rivals.some(({ eliminatedBy }) => eliminatedBy === null))
    return `${names} is the cheapest that meets all bounds: ${price}.`;
  const isOnly = rivals.length > 0 && rivals.every(({ eliminatedBy }) => eliminatedBy?.isCertain);
  return `${names} ${isOnly ? "is the only candidate that " : ""}meets all bounds${price && `, with ${price}`}.`;
}

function costText(cost: string, value: number | null): string {
  const figure = measured(cost, value);
  if (value === null) return `an unmeasured ${cost}`;
  if (cost === MONTHLY_COST) return `${dollars(value)} a month including the traffic between zones`;
  if (cost === "price") return `$${figure} per billion operations`;
  if (cost === "cpu-time") return `${figure} of CPU time per operation`;
  return cost === "messages" ? `${figure} messages per operation` : `${cost} at ${figure}`;
}

function tieTexts(winner: string, ties: readonly Tie[]): string[] {
  return [...groupBy(ties, ({ seedsNeeded }) => seedsNeeded)].map(
    ([seeds, own]) =>
      `About ${count(seeds)} seeds would show whether ${winner} is cheaper than ${listed(own.map(({ policy }) => policy))}.`,
  );
}

/** Says how a recommended candidate did on fresh seeds, in a phrase that follows its name. */
function confirmationText(report: StudyReport, { confirmation }: JudgedCandidate): string {
  if (confirmation === undefined) return "has not been confirmed on fresh seeds.";
  if (confirmation.result === "undecided")
    return `is not confirmed. ${freshText(report, confirmation)} Raise confirmSeeds to confirm it.`;
  const fresh = `on the fresh seeds ${confirmation.firstSeed} to ${confirmation.lastSeed}`;
  const again = isByCostAlone(report)
    ? `keeps its guarantees ${fresh}.`
    : `meets all bounds again ${fresh}, and keeps its guarantees.`;
  return confirmation.result === "confirmed"
    ? again
    : `${again} So few seeds can overlook rare events: set confirmSeeds in the study's file to ${SEEDS_ENOUGH} or more.`;
}

/** Says why fresh seeds did not confirm a candidate. */
function freshText(report: StudyReport, { firstSeed, lastSeed, bounds, eliminatedBy }: Confirmation): string {
  const seeds = lastSeed - firstSeed + 1;
  const verdict = eliminatedBy && eliminatedText({ ...report, seeds }, { bounds }, eliminatedBy);
  return `On the fresh seeds ${firstSeed} to ${lastSeed}, it ${verdict}`;
}

/** The evidence for a bound that is met, as a phrase that follows a colon. */
function metText(
  report: StudyReport,
  { bound, measure, condition, estimate }: JudgedBound,
  fresh: Confirmation | undefined,
): string {
  const where = whereText(report, condition);
  if (estimate.isDeclared) return `the policy declares a guarantee, which no run tested${where}.`;
  const { unit } = measureByName(measure) ?? {};
  const again = fresh?.bounds.find((each) => each.bound === bound && each.verdict === "met")?.estimate;
  if (estimate.value === 0 && estimate.high > 0 && unit === "per thousand") {
    // Each limit has a risk of 2.5%, so the lower of the two still has 95% confidence.
    const high = Math.min(estimate.high, again?.value === 0 ? again.high : Infinity);
    const weakest = where === "" ? "" : `, even in the condition that tested the fewest${where}`;
    return `no run had such a key. With 95% confidence, at most ${percent(high / 1000)} of keys are affected${weakest}.`;
  }
  if (estimate.perRun === undefined || unit === "failures")
    return `${decidingText(measure, estimate).replace(", at most", ", and with 95% confidence at most")}${where}.`;
  const { runCount, worst } = estimate.perRun;
  const total = runCount + (again?.perRun?.runCount ?? 0);
  const held = `the worst of ${counted(runCount, "run")} has ${measured(measure, worst.value)}${where}.`;
  // So few runs confirm a bound by its margin, and not by their number.
  if (total < SEEDS_ENOUGH && fresh?.result === "confirmed") return held;
  return `${held} No run${again?.perRun ? ", nor any fresh one," : ""} misses it, so with 95% confidence at most ${percent(unseenOf(total))} of all runs would.`;
}

/** Formats an estimate with the interval that is compared with a bound. */
function decidingText(measure: string, estimate: Estimate): string {
  const text = withInterval(measure, withCalibrationError(estimate));
  return estimate.model?.valueError ? `${text}, including the error of the CPU calibration` : text;
}

function unsupportedText(operations: readonly string[], where: string): string {
  return `is excluded: it does not support ${listed(operations)}, which the workload uses${where}.`;
}

/** Says which requirement a candidate does not meet, in a phrase that follows its name. */
function eliminatedText(
  report: StudyReport,
  { bounds }: Pick<JudgedCandidate, "bounds">,
  { bound, condition, value, endlessCount, unsupported, failure, isCertain }: Elimination,
): string {
  const where = whereText(report, condition);
  if (unsupported !== undefined) return unsupportedText(unsupported, where);
  if (failure !== undefined) return `is excluded: it ${failure}.`;
  if (bound === null) return `is excluded: it could not finish ${counted(value ?? 0, "run")}${where}.`;
  const judged = bounds.find((each) => each.bound === bound);
  const { verdict, estimate, remedy, seedsNeeded = null } = judged ?? {};
  const name = bound.split(/\s|[<>=]/)[0] ?? "";
  if (verdict === "no-evidence" && estimate?.isUnexercised)
    return `has no evidence for "${bound}": its runs had no ${measureByName(name)?.opportunities?.name}.`;
  if (verdict === "no-evidence")
    return `has no evidence for "${bound}": its runs gave nothing to measure${where}.`;
  if (estimate?.isPending)
    return `is undecided on "${bound}", because the study ended before it measured that.`;
  if (verdict === "undecided" && estimate?.shortRun !== undefined)
    return `is undecided on "${bound}"${where}, because ${estimate.shortRun.reason}.`;
  if (judged?.isWithinError === true)
    return `is undecided on "${bound}": ${decidingText(name, judged.estimate)}${where}. Only a more accurate calibration (cache-sim calibrate --cpu) can decide it.`;
  if (estimate?.shortRun?.isAboveZero === true && !estimate.value)
    return `misses "${bound}"${where}, because ${estimate.shortRun.reason}.`;
  if (remedy !== undefined) return `misses "${bound}": ${measured(name, value)}${where}. ${remedy}`;
  if (estimate?.perRun !== undefined && measureByName(name)?.unit !== "failures") {
    const { runCount, worst, failedCounts } = estimate.perRun;
    const worstText =
      endlessCount === undefined
        ? `at worst ${measured(name, worst.value)} with`
        : `with an endless ${name} in ${endlessCount}, first with`;
    return `misses "${bound}": it fails in ${failedCounts[bound]} of ${counted(runCount, "run")}, ${worstText} seed ${worst.seed}${where}.`;
  }
  const figure =
    estimate === undefined
      ? measured(name, value)
      : (estimate.model?.valueError ? decidingText : valueText)(name, estimate);
  const unit = measureByName(name)?.unit === "per thousand" ? " per thousand" : "";
  if (isCertain || verdict !== "undecided" || estimate === undefined)
    return `${isCertain ? "misses" : "may miss"} "${bound}": ${endlessCount === undefined ? figure + unit : endlessText({ endlessCount })}${where}.`;
  const { low, high, isOpen } = withCalibrationError(withFailures(estimate));
  const [word, end] = bound.includes(">") ? ["low", low] : ["high", high];
  const endText = measured(name, end);
  const roundsToLimit = bound.split(/[\s<>=]+/)[1] === endText;
  const doubt =
    end === Infinity
      ? "it could still be a failed request"
      : `it could still be ${roundsToLimit ? `slightly ${word}er than` : `as ${word} as`} ${endText}`;
  const why = isOpen === true ? "there are too few samples" : doubt;
  // The spread of two seeds says too little about the number that a decision needs.
  const advice =
    seedsNeeded === null || report.isQuick ? "" : ` About ${count(seedsNeeded)} seeds would decide it.`;
  return `is undecided on "${bound}": with ${counted(report.seeds, "seed")}, ${why}${where}.${advice}`;
}

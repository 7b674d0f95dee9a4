import type { Bound } from "../../engine/check/measures/bounds.ts";
import { isImpliedBy } from "../../engine/check/implied.ts";
import { sumOf } from "../../engine/kernel/collections.ts";
import type { Scenario } from "../../engine/plan/scenario/scenario.ts";
import { type Estimate, NO_ESTIMATE, seedsToSeparate, withFailures } from "./statistics.ts";
import { dataLossOf, WRITES_SURVIVE } from "./data-loss.ts";
import { cheapestFirst, type Rank, ranksOf } from "./ranking.ts";
import { type BrokenRun, failureOf, type StudyRow } from "./study-row.ts";
import { SEEDS_FEW } from "./looks.ts";
import { isAbout, partNames, scenariosOf, type Study } from "./study.ts";
import {
  allowsNoException,
  missingGuarantee,
  isWithinCalibrationError,
  seedsToDecide,
  type BoundOutcome,
  verdictOf,
} from "./verdict.ts";

/** The cheapest candidates that meet every bound, and why the others do not qualify. */
export interface BoundVerdict {
  /** The measure that ranks the candidates. Null if the study states none. */
  readonly cost: string | null;
  /** The first of `recommended`. Null if there is none, or if there are several and no cost orders them. */
  readonly cheapest: string | null;
  /**
   * The candidates that meet all bounds, and that no stated cost ranks behind another. Reports up to release
   * 0.4.0 lack this field, so use `recommendedIn`.
   */
  readonly recommended?: readonly string[];
  /**
   * True if fresh seeds have confirmed the recommendation, and false if it is provisional. Left out if
   * there is none.
   */
  readonly isConfirmed?: boolean;
  /**
   * The "= 0" bounds that the cheapest candidate meets only because no run showed the event. Its true rate
   * may be above 0.
   */
  readonly unseen: readonly Unseen[];
  readonly candidates: readonly JudgedCandidate[];
  /** Candidates that meet all bounds and are not significantly more expensive. */
  readonly ties: readonly Tie[];
}

export interface Unseen {
  readonly bound: string;
  readonly measure: string;
  /**
   * The upper 95% confidence limit of the measured rate, taken from the study condition in which that limit
   * is highest.
   */
  readonly atMost: number;
}

export interface Tie {
  readonly policy: string;
  /**
   * About how many seeds would separate this policy's cost from the cheapest. Null if more seeds are unlikely
   * to.
   */
  readonly seedsNeeded: number | null;
}

export interface JudgedCandidate extends Rank {
  readonly policy: string;
  /** The mean cost over the conditions. Null if it is not finite in one of them. */
  readonly cost: number | null;
  /** The bound with the worst verdict, which eliminates the candidate. Null if it meets all bounds. */
  readonly eliminatedBy: Elimination | null;
  /** The verdict on each bound, or none if the candidate is excluded. */
  readonly bounds: readonly JudgedBound[];
  /**
   * For a candidate that is out: the clusters, networks, faults and workloads in which it meets all bounds.
   */
  readonly meetsIn?: readonly string[];
  /** The result on fresh seeds. Set only for a candidate that was about to be recommended. */
  readonly confirmation?: Confirmation;
}

/** The verdicts on seeds that played no part in choosing the candidate. */
export interface Confirmation extends BoundsJudgement {
  readonly firstSeed: number;
  readonly lastSeed: number;
  readonly result: "confirmed" | "refuted" | "undecided" | "too-few-seeds";
  /** How much each guarantee was exercised. */
  readonly evidence?: StudyRow["evidence"];
  /** A run that could not finish or that violated a guarantee, if there was one. */
  readonly failingRun?: BrokenRun;
}

export interface BoundsJudgement {
  readonly eliminatedBy: Elimination | null;
  readonly bounds: readonly JudgedBound[];
}

/** The verdict on one bound, in the condition where the candidate does worst. */
export interface JudgedBound {
  readonly bound: string;
  readonly measure: string;
  readonly condition: string;
  /** The conditions whose runs gave the estimate: one, or all those of a year. */
  readonly restsOn: readonly string[];
  readonly verdict: BoundOutcome;
  readonly estimate: Estimate;
  /** For an undecided bound: about how many seeds would decide it, if that can be estimated. */
  readonly seedsNeeded: number | null;
  /** For a bound that is missed by arithmetic: a sentence that says what can meet it. */
  readonly remedy?: string | undefined;
  /** Set if the bound is undecided because of the CPU calibration's error, which more seeds do not reduce. */
  readonly isWithinError?: true;
}

export interface Elimination {
  /**
   * The text of the requirement that eliminated the candidate. Null if it was eliminated because runs did not
   * finish, or for a reason that the study does not state.
   */
  readonly bound: string | null;
  readonly condition: string;
  readonly value: number | null;
  /** The number of runs in which the measured interval, such as a recovery, never ended. Omitted if zero. */
  readonly endlessCount?: number;
  readonly unsupported?: readonly string[];
  /** A violated guarantee or missing evidence, as a phrase that follows the name of the candidate. */
  readonly failure?: string;
  /** False if the bound is undecided or has no evidence. More seeds may then change the result. */
  readonly isCertain: boolean;
}

export type CostDifference = (policy: string, other: string, cost: string) => Estimate;

const WORST_FIRST: readonly BoundOutcome[] = ["missed", "no-evidence", "undecided", "met"];

/**
 * Finds the cheapest candidate that meets all bounds. Each bound must be met in every condition to which it
 * applies, and whose runs could have missed it.
 *
 * @param study the study, with `seeds` set to the number of seeds that ran
 * @param exclusions the candidates that have no rows, because they lack a required guarantee
 */
export function searchCheapest(
  study: Study,
  rows: readonly StudyRow[],
  costDifference: CostDifference,
  confirmations: ReadonlyMap<string, Confirmation> = new Map(),
  exclusions: ReadonlyMap<string, Elimination> = new Map(),
): BoundVerdict {
  const rowsOf = (name: string | null): StudyRow[] => rows.filter(({ policy }) => policy === name);
  const ranks = ranksOf(study);
  const judged = study.candidates.map(({ name }, index): Omit<JudgedCandidate, "cost"> => {
    const exclusion = exclusions.get(name);
    if (exclusion !== undefined)
      return { policy: name, ...ranks[index], eliminatedBy: exclusion, bounds: [] };
    const { eliminatedBy, bounds } = judgeCandidate(study, rowsOf(name));
    const confirmation = confirmations.get(name);
    const meetsIn = eliminatedBy === null ? [] : partsThatPass(study, rowsOf(name));
    return {
      policy: name,
      ...ranks[index],
      eliminatedBy: confirmation?.result === "refuted" ? confirmation.eliminatedBy : eliminatedBy,
      bounds,
      ...(meetsIn.length > 0 && { meetsIn }),
      ...(confirmation && { confirmation }),
    };
  });
  const { cost = null } = study;
  const candidates = judged.map((each) => ({
    ...each,
    cost: cost === null ? null : costOf(study, cost, rowsOf(each.policy)),
  }));
  const [first, ...others] = candidates
    .filter((each) => each.eliminatedBy === null && (each.cost !== null || cost === null))
    .sort(cheapestFirst);
  if (first === undefined) return { cost, candidates, cheapest: null, recommended: [], unseen: [], ties: [] };
  const ties = others.flatMap(({ policy, tier }): Tie[] => {
    if (tier !== first.tier) return [];
    const { value, low, isWithinError } =
      cost === null ? NO_ESTIMATE : costDifference(policy, first.policy, cost);
    if (value === null || isWithinError === true) return [{ policy, seedsNeeded: null }];
    if (low > 0) return [];
    const seeds = Math.min(...[policy, first.policy].flatMap(rowsOf).map((row) => row.seeds ?? study.seeds));
    return [{ policy, seedsNeeded: seedsToSeparate({ gap: value, margin: value - low, seeds }) }];
  });
  const recommended = [first, ...ties].map(({ policy }) => policy);
  return {
    cost,
    candidates,
    cheapest: cost === null && ties.length > 0 ? null : first.policy,
    recommended,
    isConfirmed: recommended.every((name) => confirmations.get(name)?.result === "confirmed"),
    unseen: unseenOf(study, rowsOf(first.policy)),
    ties,
  };
}

export function recommendedIn(search: BoundVerdict | null): readonly string[] {
  if (search === null) return [];
  return search.recommended ?? (search.cheapest === null ? [] : [search.cheapest]);
}

export function judgeCandidate(study: Study, rows: readonly StudyRow[]): BoundsJudgement {
  const exclusion = exclusionOf(rows);
  const bounds = exclusion === null ? study.bounds.map((bound) => judgeBound(study, bound, rows)) : [];
  return {
    eliminatedBy:
      exclusion ??
      failureIn(rows) ??
      undeclaredGuarantee(study, rows) ??
      brokenGuarantee(study, rows) ??
      eliminationOf(bounds),
    bounds,
  };
}

function partsThatPass(study: Study, rows: readonly StudyRow[]): string[] {
  // A bound on a year covers several conditions, and means something else in one of them.
  if (study.years !== undefined || failureIn(rows) !== null) return [];
  return [...new Set(rows.flatMap(({ parts }) => partNames(parts)))].filter((name) => {
    const own = rows.filter(({ parts }) => partNames(parts).includes(name));
    const hasEnough = own.every(({ seeds = study.seeds }) => seeds >= SEEDS_FEW);
    return hasEnough && judgeCandidate(study, own).eliminatedBy === null;
  });
}

/** A candidate's verdicts, taken from the fresh seeds if those refuted it. */
export function standingBounds({ bounds, confirmation }: JudgedCandidate): readonly JudgedBound[] {
  return confirmation?.result === "refuted" ? confirmation.bounds : bounds;
}

/** Whether a candidate has missed no bound, and only needs more seeds. */
export function isUndecided({ eliminatedBy, confirmation, bounds }: JudgedCandidate): boolean {
  return (
    confirmation?.result !== "refuted" &&
    eliminatedBy?.isCertain === false &&
    bounds.every(
      ({ verdict, estimate, isWithinError }) =>
        verdict === "met" || (verdict !== "no-evidence" && !isWithinError && estimate.shortRun === undefined),
    )
  );
}

function costOf(study: Study, measure: string, rows: readonly StudyRow[]): number | null {
  const costs = estimatesOf(study, measure, rows).map(({ estimate: { value, endlessCount } }) =>
    endlessCount === undefined ? (value ?? Infinity) : Infinity,
  );
  const mean = sumOf(costs, (cost) => cost) / costs.length;
  return Number.isFinite(mean) ? mean : null;
}

function unseenOf(study: Study, rows: readonly StudyRow[]): Unseen[] {
  return study.bounds.flatMap((bound) => {
    const { text, measure, limit } = bound;
    if (limit !== 0 || !allowsNoException(bound)) return [];
    const highs = estimatesOf(study, measure, rows)
      .filter(
        ({ row, estimate }) =>
          isAbout(bound, row.parts) && estimate.value !== null && !estimate.isUnexercised,
      )
      .map(({ estimate }) => estimate.high);
    const atMost = Math.max(0, ...highs);
    return atMost > 0 ? [{ bound: text, measure, atMost }] : [];
  });
}

function exclusionOf(rows: readonly StudyRow[]): Elimination | null {
  for (const { condition, failed, unsupported } of rows) {
    if (failed.count > 0) return { bound: null, condition, value: failed.count, isCertain: true };
    if (unsupported !== undefined)
      return { bound: null, condition, value: null, unsupported, isCertain: true };
  }
  return null;
}

/**
 * Eliminates a candidate that violated a guarantee or went untested. Its measurements are valid, so its
 * bounds are still reported.
 */
function failureIn(rows: readonly StudyRow[]): Elimination | null {
  const [first] = rows;
  const failure = first && failureOf(rows, first.policy);
  return failure ? { bound: null, condition: first.condition, value: null, failure, isCertain: true } : null;
}

/** A required guarantee must be declared without exceptions. That is known before any run. */
export function undeclaredGuarantee(
  { guarantees = [] }: Study,
  rows: readonly Pick<StudyRow, "condition" | "promises">[],
): Elimination | null {
  for (const name of guarantees) {
    for (const { condition, promises } of rows) {
      const given = promises.filter(({ invariant }) => invariant === name || isImpliedBy(name, invariant));
      if (given.some(({ until }) => until.length === 0)) continue;
      const failure = `does not ${given.length === 0 ? "" : "always "}guarantee ${name}, which the study requires`;
      return { bound: name, condition, value: null, failure, isCertain: true };
    }
  }
  return null;
}

/**
 * A required guarantee must hold even beyond the fault budget. That includes the study's `nodeFailures`,
 * which no run contains.
 */
function brokenGuarantee(study: Study, rows: readonly StudyRow[]): Elimination | null {
  for (const name of study.guarantees ?? []) {
    for (const { condition, promises, broken, ranAs, tolerance } of rows) {
      const excluded = (failure: string): Elimination => ({
        bound: name,
        condition,
        value: null,
        failure,
        isCertain: true,
      });
      const violation = broken.find(({ invariant }) => invariant === name || isImpliedBy(invariant, name));
      if (violation !== undefined)
        return excluded(`violates the required ${name} with seed ${violation.firstSeed} (${condition})`);
      if (name !== WRITES_SURVIVE) continue;
      const { cluster } = scenariosOf(study).get(ranAs.under) as Scenario;
      const loss = dataLossOf(study, cluster, promises, tolerance?.writeNodes ?? 0);
      if (loss?.isAboveZero === true)
        return excluded(`cannot keep the required ${name}, because ${loss.reason}`);
    }
  }
  return null;
}

function eliminationOf(bounds: readonly JudgedBound[]): Elimination | null {
  const worst = bounds.find(({ remedy }) => remedy !== undefined) ?? bounds.toSorted(byVerdict)[0];
  if (worst === undefined || worst.verdict === "met") return null;
  const { bound, condition, verdict, estimate } = worst;
  const { value, endlessCount } = estimate;
  return {
    bound,
    condition,
    value,
    ...(endlessCount !== undefined && { endlessCount }),
    isCertain: verdict === "missed",
  };
}

/** The verdict on a bound in each condition or year. */
export function judgeInEach(study: Study, bound: Bound, rows: readonly StudyRow[]): JudgedBound[] {
  const { text, measure } = bound;
  return boundedEstimates(study, bound, rows).map(({ condition, estimate: own, restsOn }) => {
    const verdict = verdictOf(bound, own);
    const missing = missingGuarantee(bound, own);
    const reason = `no run showed an exception, but ${missing}. Bound a share instead, if some are acceptable`;
    const isUnproven = verdict === "undecided" && missing !== undefined && !own.isPending;
    const estimate = isUnproven ? { shortRun: { reason }, ...own } : own;
    const seeds = rows.find((row) => row.condition === restsOn[0])?.seeds ?? study.seeds;
    const seedsNeeded = verdict === "undecided" ? seedsToDecide(bound, estimate, seeds) : null;
    const remedy = verdict === "missed" ? remedyOf(bound, estimate) : undefined;
    const isWithinError = verdict === "undecided" && isWithinCalibrationError(bound, estimate);
    const causes = { ...(remedy && { remedy }), ...(isWithinError && { isWithinError }) };
    return { bound: text, measure, condition, verdict, estimate, seedsNeeded, restsOn, ...causes };
  });
}

function judgeBound(study: Study, bound: Bound, rows: readonly StudyRow[]): JudgedBound {
  const { text, measure, operator, limit } = bound;
  const judged = judgeInEach(study, bound, rows);
  const excess = ({ estimate }: JudgedBound): number => {
    if (estimate.endlessCount !== undefined) return Infinity;
    const above = (estimate.perRun?.worst.value ?? withFailures(estimate).value ?? 0) - limit;
    return operator === "=" ? Math.abs(above) : operator.startsWith("<") ? above : -above;
  };
  const failedCount = ({ estimate }: JudgedBound): number => estimate.perRun?.failedCounts[text] ?? 0;
  const [worst] = judged.sort(
    (a, b) =>
      byVerdict(a, b) ||
      (b.seedsNeeded ?? Infinity) - (a.seedsNeeded ?? Infinity) ||
      excess(b) - excess(a) ||
      failedCount(b) - failedCount(a) ||
      b.estimate.high - a.estimate.high,
  );
  return (
    worst ?? {
      bound: text,
      measure,
      condition: "all",
      restsOn: [],
      verdict: "no-evidence",
      estimate: { ...NO_ESTIMATE, isUnexercised: true },
      seedsNeeded: null,
    }
  );
}

/**
 * Says what can meet a bound that is missed by arithmetic, which no number of seeds changes. Undefined for
 * other misses.
 */
function remedyOf({ limit }: Bound, { ceiling = Infinity }: Estimate): string | undefined {
  if (ceiling >= limit) return undefined;
  return "Overlapping node failures alone exceed this bound, so it takes faster repairs, rarer failures, or a design that tolerates more failed nodes.";
}

/**
 * Returns the estimates that are compared with a study's requirement (`bound`). These are the estimates over
 * a whole year, if the requirement covers all the conditions that make up that year, and otherwise those of
 * the single conditions.
 */
export function boundedEstimates(
  study: Study,
  bound: Bound,
  rows: readonly StudyRow[],
): { condition: string; estimate: Estimate; restsOn: string[] }[] {
  const own = rows.filter(({ parts }) => isAbout(bound, parts));
  const isCovered = (name: string): boolean => own.some(({ condition }) => condition === name);
  const yearly = own.flatMap((row) => {
    const estimate = row.yearly?.[bound.measure];
    const year = study.years?.find(({ normal }) => normal === row.condition);
    if (estimate === undefined || !year?.incidents.every(({ condition }) => isCovered(condition))) return [];
    return {
      condition: study.years?.length === 1 ? "over a year" : `${row.condition}, over a year`,
      estimate,
      restsOn: [row.condition, ...year.incidents.map(({ condition }) => condition)],
    };
  });
  if (yearly.length > 0) return yearly;
  return estimatesOf(study, bound.measure, own)
    .filter(({ estimate }) => !estimate.isUnexercised || verdictOf(bound, estimate) === "missed")
    .map(({ row: { condition }, estimate }) => ({ condition, estimate, restsOn: [condition] }));
}

function byVerdict(a: JudgedBound, b: JudgedBound): number {
  return WORST_FIRST.indexOf(a.verdict) - WORST_FIRST.indexOf(b.verdict);
}

/** The estimates of a measure, without the conditions to which it does not apply. */
function estimatesOf(
  { measures }: Study,
  measure: string,
  rows: readonly StudyRow[],
): { row: StudyRow; estimate: Estimate }[] {
  return rows
    .map((row) => ({ row, estimate: row.estimates[measures.indexOf(measure)] ?? NO_ESTIMATE }))
    .filter(({ estimate }) => !estimate.isUnexercised || withFailures(estimate).value !== null);
}

import { mergeEvidence } from "../../engine/contract/run-evidence.ts";
import { type Figure, type Measure, quantilesOf } from "../../engine/check/measures/measure.ts";
import { measureByName } from "../../engine/check/measures/index.ts";
import { type CellResult, type CellTask, type Curves, NOTHING, type SeedResult } from "./cell.ts";
import { type BoundVerdict, type CostDifference, searchCheapest } from "./cheapest.ts";
import { performAll, type WorkerThreads } from "../../engine/threads/worker-threads.ts";
import { createSampler, type Estimate, withFailures, worstShare } from "./statistics.ts";
import type { Promised } from "./promised.ts";
import type { Scenario } from "../../engine/plan/scenario/scenario.ts";
import {
  type Candidate,
  type Condition,
  conditionName,
  scenarioName,
  scenariosOf,
  type Study,
} from "./study.ts";
import { groupBy } from "../../engine/kernel/collections.ts";
import { findDrifts } from "./drift.ts";
import { arrivalsOf } from "./arrivals.ts";
import { latencyByRegion } from "./regions.ts";
import { timelineOf } from "../../engine/check/measures/timeline.ts";
import { type SafeLoadOptions, searchSafeLoads, type SearchContext } from "./safe-load.ts";
import type { Sweep } from "./sweep.ts";
import { areWithinError, cpuModelOf } from "./model-error.ts";
import type { BrokenTally, StudyRow } from "./study-row.ts";
import { sampledChecksOf } from "../../engine/plan/draw/long-run.ts";

/**
 * The result of a study. It depends only on the study and not on the number of workers, unless the study was
 * stopped.
 */
export interface StudyReport {
  readonly name: string;
  readonly story: string;
  readonly baseline: string;
  /** The number of seeds that ran, from seed 1 on. */
  readonly seeds: number;
  /** Whether the study was stopped before it had run all seeds. */
  readonly isInterrupted: boolean;
  /** The names of the candidates: policies, with their settings. */
  readonly policies: readonly string[];
  readonly conditions: readonly string[];
  readonly measures: readonly string[];
  readonly sweeps?: readonly Sweep[];
  /** How the safe loads of the rows were searched for. */
  readonly safeLoad?: SafeLoadOptions;
  /** By condition, and within each condition by candidate. */
  readonly rows: readonly StudyRow[];
  readonly precision: ReachedPrecision | null;
  readonly search: BoundVerdict | null;
}

export interface ReachedPrecision {
  readonly wanted: number;
  /** The widest interval, as a share of its value to either side. */
  readonly reached: number;
  readonly isReached: boolean;
  /** Which value has that interval. */
  readonly worst: string;
}

export const LATENCY_QUANTILES = [0.01, 0.1, 0.25, 0.5, 0.75, 0.9, 0.95, 0.99, 0.999];

/** Measures that every study takes, in addition to its own. */
const ALSO = ["read-p50", "write-p50"];
const FIRST_ROUND = 25;
const SEEDS_PER_TASK = 5;
/** A single seed gives no interval. */
const SEEDS_MIN = 2;

export interface ExploreOptions {
  readonly pool: WorkerThreads<CellTask, CellResult>;
  /** Called from time to time with the number of finished runs, and of those planned so far. */
  readonly onProgress?: ((done: number, planned: number) => void) | undefined;
  /** The same for the safe-load searches, which follow the runs. */
  readonly onSearchProgress?: SearchContext["onProgress"];
  /** Ends the study with the seeds that every policy has finished. */
  readonly signal?: AbortSignal | undefined;
}

/** Too few seeds were finished for any result. */
export class NothingToReportError extends Error {
  override readonly name = "NothingToReportError";
}

/**
 * Runs a study: all of its seeds, or with a precision as many as it needs. Each round then doubles their
 * number.
 *
 * @throws NothingToReportError if it was aborted too early
 */
export async function explore(
  study: Study,
  { pool, onProgress, onSearchProgress, signal }: ExploreOptions,
): Promise<StudyReport> {
  const cells = study.conditions.flatMap((condition) =>
    study.candidates.map((candidate) => ({
      condition,
      candidate,
      promises: [] as readonly Promised[],
      runs: [] as SeedResult[],
    })),
  );
  const measures = [...new Set([...study.measures, ...ALSO])];
  let seeds = 0;
  for (;;) {
    const next =
      study.precision === null ? study.seeds : Math.min(study.seeds, Math.max(FIRST_ROUND, 2 * seeds));
    let done = cells.length * seeds;
    onProgress?.(done, cells.length * next);
    // The tasks are ordered by seed, so that at any time all cells have run about the same seeds.
    const tasks = seedGroups(seeds + 1, next).flatMap(([firstSeed, lastSeed]) =>
      cells.map(({ condition, candidate: { policy, setting } }): CellTask => {
        const scenario = condition.scenarios.get(setting) as Scenario;
        return { kind: "cell", scenario, policy, firstSeed, lastSeed, measures };
      }),
    );
    const results = await performAll(tasks, pool, signal, async (task) => {
      const result = await pool.perform(task, signal);
      done += result.runs.length;
      onProgress?.(done, cells.length * next);
      return result;
    });
    const finishedCount = [...results, undefined].indexOf(undefined);
    const wholeCount = finishedCount - (finishedCount % cells.length);
    for (const [index, result] of results.slice(0, wholeCount).entries()) {
      const cell = cells[index % cells.length] as (typeof cells)[number];
      const { promises, runs } = result as CellResult;
      cell.promises = promises;
      cell.runs.push(...runs);
    }
    seeds = cells[0]?.runs.length ?? 0;
    const isInterrupted = wholeCount < tasks.length;
    if (seeds < SEEDS_MIN) throw new NothingToReportError("no seed was run with every policy");
    const report = reportOf(study, cells, measures, seeds, isInterrupted);
    if (isInterrupted) return report;
    if (seeds >= study.seeds || report.precision?.isReached === true) {
      return withSafeLoads(study, report, { pool, signal, onProgress: onSearchProgress });
    }
  }
}

async function withSafeLoads(
  study: Study,
  report: StudyReport,
  context: SearchContext,
): Promise<StudyReport> {
  const { safeLoad: options } = study;
  if (options === undefined) return report;
  const scenarios = scenariosOf(study);
  const searched = report.rows.filter(({ condition }) => options.under?.includes(condition) ?? true);
  const subjects = searched.map(({ ranAs: { policy, under } }) => ({
    policy,
    scenario: scenarios.get(under) as Scenario,
  }));
  const results = await searchSafeLoads(subjects, options, context);
  const rows = report.rows.map((row) => {
    const safeLoad = results[searched.indexOf(row)];
    return safeLoad === undefined ? row : { ...row, safeLoad };
  });
  return {
    ...report,
    rows,
    safeLoad: options,
    isInterrupted: searched.some((_, index) => results[index] === undefined),
  };
}

function seedGroups(first: number, last: number): [number, number][] {
  const groups: [number, number][] = [];
  for (let seed = first; seed <= last;) {
    // The first seeds form tasks of their own, so that a study that is stopped early has a result.
    const end = Math.min(last, seed <= SEEDS_MIN ? seed : seed + SEEDS_PER_TASK - 1);
    groups.push([seed, end]);
    seed = end + 1;
  }
  return groups;
}

interface Cell {
  readonly condition: Condition;
  readonly candidate: Candidate;
  readonly promises: readonly Promised[];
  readonly runs: readonly SeedResult[];
}

function reportOf(
  study: Study,
  cells: readonly Cell[],
  names: readonly string[],
  seeds: number,
  isInterrupted: boolean,
): StudyReport {
  const sampler = createSampler(seeds);
  const measures = names.map((name) => measureByName(name) as Measure);
  const shown = measures.slice(0, study.measures.length);
  const figuresOf = new Map(
    cells.map((cell) => [
      cell,
      measures.map((_, index) => cell.runs.map((each) => each.figures[index] as Figure)),
    ]),
  );
  const figures = (cell: Cell, index: number): readonly Figure[] => figuresOf.get(cell)?.[index] ?? [];
  /** The worst value of any run, which a run without any event may come to. */
  const worst = shown.map((measure, index) =>
    worstShare(
      measure,
      cells.flatMap((cell) => (unsupportedIn(cell).length > 0 ? [] : figures(cell, index))),
    ),
  );
  const estimatesOf = new Map(
    cells.map((cell) => {
      const scenario = cell.condition.scenarios.get(cell.candidate.setting) as Scenario;
      const estimates = shown.map((measure, index): Estimate => {
        const model = cpuModelOf(measure, scenario);
        return {
          ...sampler.estimate(measure, figures(cell, index), worst[index] ?? null),
          ...(model && { model }),
        };
      });
      return [cell, estimates];
    }),
  );
  const estimateOf = (cell: Cell, index: number): Estimate => estimatesOf.get(cell)?.[index] as Estimate;
  const rows = cells.map((cell): StudyRow => {
    const base = cells.find(
      ({ condition, candidate }) => condition === cell.condition && candidate.name === study.baseline,
    ) as Cell;
    /** Only the seeds that both have finished. */
    const paired = (ours: Cell, theirs: Cell, index: number): readonly Figure[] =>
      theirs.runs.every(({ error }) => error === null)
        ? figures(ours, index)
        : figures(ours, index).map((figure, run) => (theirs.runs[run]?.error === null ? figure : NOTHING));
    const { scenarios, ...parts } = cell.condition;
    const { name, policy, setting } = cell.candidate;
    const scenario = scenarios.get(setting) as Scenario;
    const { phases } = scenario;
    const unsupported = unsupportedIn(cell);
    const overTime = cell.runs.flatMap((run) => run.timeCounts ?? []);
    const drifts = findDrifts(overTime, study.measures, scenario.workload.rate);
    const regions = latencyByRegion(cell.runs.flatMap((run) => run.regions ?? []));
    return {
      condition: conditionName(cell.condition),
      parts,
      policy: name,
      ranAs: { policy, setting, under: scenarioName(setting, cell.condition) },
      promises: cell.promises,
      estimates: shown.map((_, index) => estimateOf(cell, index)),
      differences: shown.map((measure, index) => ({
        ...sampler.difference(measure, paired(cell, base, index), paired(base, cell, index)),
        ...(cell !== base &&
          areWithinError(estimateOf(cell, index), estimateOf(base, index)) && {
            isWithinError: true as const,
          }),
      })),
      broken: tallyBroken(cell.runs),
      evidence: cell.runs.map(({ evidence }) => evidence).reduce(mergeEvidence, undefined),
      failed: tallyFailed(cell.runs),
      ...(unsupported.length > 0 && { unsupported }),
      arrivals: arrivalsOf(scenario),
      ...(sampledChecksOf(scenario).length > 0 && { sampledChecks: sampledChecksOf(scenario) }),
      ...tallyFaults(cell.runs),
      curves: addCurves(cell.runs.map(({ curves }) => curves)),
      timeline: timelineOf(overTime),
      ...(drifts.length > 0 && { drifts }),
      durationMs: phases.safetyMs + phases.settleMs,
      ...(regions.length > 0 && { regions }),
      readMs: latencies(figures(cell, names.indexOf("read-p50"))),
      writeMs: latencies(figures(cell, names.indexOf("write-p50"))),
    };
  });
  const costDifference: CostDifference = (policy, other) => {
    const index = names.indexOf(study.cost);
    const theirs = cells.filter(({ candidate }) => candidate.name === other);
    const pairs = cells
      .filter(({ candidate }) => candidate.name === policy)
      .map((cell, place) => [cell, theirs[place] as Cell] as const)
      .filter((pair) => pair.every((cell) => estimateOf(cell, index).value !== null));
    const isWithinError = pairs.every(([a, b]) => areWithinError(estimateOf(a, index), estimateOf(b, index)));
    return {
      ...sampler.meanDifference(
        measures[index] as Measure,
        pairs.map(([a, b]) => [figures(a, index), figures(b, index)]),
      ),
      ...(isWithinError && { isWithinError }),
    };
  };
  return {
    name: study.name,
    story: study.story,
    baseline: study.baseline,
    seeds,
    isInterrupted,
    policies: study.candidates.map(({ name }) => name),
    conditions: study.conditions.map(conditionName),
    measures: study.measures,
    ...(study.sweeps !== undefined && { sweeps: study.sweeps }),
    rows,
    precision: study.precision === null ? null : precisionOf(study, rows, study.precision),
    search: study.bounds.length === 0 ? null : searchCheapest({ ...study, seeds }, rows, costDifference),
  };
}

function unsupportedIn({ runs }: Cell): string[] {
  return [...new Set(runs.flatMap(({ unsupported = [] }) => unsupported))].sort();
}

function tallyFaults(runs: readonly SeedResult[]): Pick<StudyRow, "overBudgetCount" | "droppedFaults"> {
  const overBudgetCount = runs.filter(({ isOverBudget }) => isOverBudget === true).length;
  const reasons = runs.flatMap(({ dropReasons = [] }) => dropReasons);
  const droppedFaults = [...groupBy(reasons, (reason) => reason)].map(([reason, { length }]) => ({
    reason,
    runCount: length,
  }));
  return {
    ...(overBudgetCount > 0 && { overBudgetCount }),
    ...(droppedFaults.length > 0 && { droppedFaults }),
  };
}

function tallyBroken(runs: readonly SeedResult[]): BrokenTally[] {
  const tallies = new Map<string, BrokenTally>();
  for (const { seed, broken } of runs) {
    for (const { name, isPromised } of broken) {
      // Some promises hold only in some runs.
      const tallied = `${name} ${isPromised}`;
      const { seedCount, firstSeed } = tallies.get(tallied) ?? { seedCount: 0, firstSeed: seed };
      tallies.set(tallied, { invariant: name, isPromised, seedCount: seedCount + 1, firstSeed });
    }
  }
  return [...tallies.values()].sort((a, b) => Number(b.isPromised) - Number(a.isPromised));
}

function tallyFailed(runs: readonly SeedResult[]): StudyRow["failed"] {
  const failed = runs.flatMap(({ seed, error }) => (error === null ? [] : [{ seed, why: error }]));
  return { count: failed.length, first: failed[0] ?? null };
}

function addCurves(all: readonly Curves[]): Curves {
  const sum = (name: keyof Curves): number[] =>
    (all[0]?.[name] ?? []).map((_, bin) =>
      all.reduce((total, curves) => total + (curves[name][bin] ?? 0), 0),
    );
  return {
    hits: sum("hits"),
    staleHits: sum("staleHits"),
    called: sum("called"),
    answered: sum("answered"),
    found: sum("found"),
    foundStale: sum("foundStale"),
    faulty: sum("faulty"),
  };
}

function latencies(figures: readonly Figure[]): (number | null)[] {
  return quantilesOf(figures, LATENCY_QUANTILES).map((ms) => (ms === Infinity ? null : ms));
}

/**
 * Finds the widest interval. The interval of a share below a tenth is compared with a tenth, because rare
 * events would need too many runs. Other values that are zero in all runs are ignored.
 */
function precisionOf(study: Study, rows: readonly StudyRow[], wanted: number): ReachedPrecision {
  let reached = 0;
  let worst = "";
  for (const row of rows) {
    for (const [index, { value, low, high }] of row.estimates.map(withFailures).entries()) {
      if (value === null || low === Infinity) continue;
      const { unit } = measureByName(study.measures[index] as string) as Measure;
      const least = unit === "share" ? SHARE_MIN : unit === "per thousand" ? SHARE_MIN * 1000 : 0;
      const size = Math.max(Math.abs(value), least);
      // An interval that reaches from a latency to "failed" counts as wide as its value.
      const half = high === Infinity ? 1 : (high - low) / 2 / (size === 0 ? 1 : size);
      if (half <= reached) continue;
      reached = half;
      worst = `${study.measures[index]} of ${row.policy} (${row.condition})`;
    }
  }
  return { wanted, reached, isReached: reached <= wanted, worst };
}

const SHARE_MIN = 0.1;

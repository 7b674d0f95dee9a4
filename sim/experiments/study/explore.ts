import type { Measure } from "../../engine/check/measures/measure.ts";
import { measureByName } from "../../engine/check/measures/index.ts";
import { groupBy } from "../../engine/kernel/collections.ts";
import { UNCHECKED } from "./cell.ts";
import { assumptionsOf, defaultTexts } from "./assumptions.ts";
import { type BoundVerdict, recommendedIn } from "./cheapest.ts";
import { withFailures } from "./statistics.ts";
import type { Scenario } from "../../engine/plan/scenario/scenario.ts";
import { isDecision, conditionName, isAbout, scenariosOf, type Study, type Year } from "./study.ts";
import { limitsLoad, type SafeLoadOptions, searchSafeLoads, type SearchContext } from "./safe-load.ts";
import { decide, emptyCells, exclusionsAmong, firstCheckedSeed, LAST_CHECKED_SEED } from "./decide.ts";
import { costlyMeasures, createSeedRunner, type RunnerOptions, type RunRequest } from "./seed-runner.ts";
import { createTabulator, SEEDS_MIN, type StudyCell } from "./tabulate.ts";
import type { SettingRange } from "./range.ts";
import type { Sweep } from "./sweep.ts";
import type { StudyRow } from "./study-row.ts";

/**
 * The result of a study. It depends only on the study and not on the number of workers, unless the study was
 * stopped.
 */
export interface StudyReport {
  readonly name: string;
  readonly story: string;
  /** A sentence for each input of the study. */
  readonly assumptions: readonly string[];
  /** The values that the runs had although the study does not state them. Missing up to release 0.4.0. */
  readonly defaults?: readonly string[];
  /** The guarantees that the study requires. */
  readonly guarantees?: readonly string[];
  readonly baseline: string;
  /** The number of seeds that every candidate ran, from seed 1 on. A row says if it has more. */
  readonly seeds: number;
  /** Set if the study was only tried out with `--quick`. */
  readonly isQuick?: true;
  /** Whether the study was stopped before it had run all seeds. */
  readonly isInterrupted: boolean;
  readonly policies: readonly string[];
  readonly conditions: readonly string[];
  readonly measures: readonly string[];
  /** The range that the study searched. `policies` has only the values that it had to try. */
  readonly range?: SettingRange;
  readonly sweeps?: readonly Sweep[];
  /**
   * How often incidents interrupt normal operation in a year. Set only if the study specifies such
   * frequencies.
   */
  readonly years?: readonly Year[];
  /** `bounds` has those that the search applied. */
  readonly safeLoad?: SafeLoadOptions & { readonly bounds: readonly string[] };
  /** The result rows, ordered by condition and then by candidate. */
  readonly rows: readonly StudyRow[];
  readonly precision: ReachedPrecision | null;
  readonly search: BoundVerdict | null;
  /**
   * How to run each recommended candidate outside the simulator, for each group of conditions in which it had
   * the same settings.
   */
  readonly deployments?: readonly {
    /** Missing up to release 0.4.0. */
    readonly policy?: string;
    readonly conditions: readonly string[];
    /** The text of the server's `--config` file. Null if the server cannot run the policy. */
    readonly serverConfig: string | null;
    readonly libraryCode: string;
    /** Sentences that name the studied settings which cannot be deployed. */
    readonly caveats: readonly string[];
  }[];
}

export interface ReachedPrecision {
  readonly wanted: number;
  /** The largest half-width of any confidence interval, as a fraction of its value. */
  readonly reached: number;
  readonly isReached: boolean;
  /** Names the measure, policy and condition that have the widest interval. */
  readonly worst: string;
}

/** With a `precision`, a study first looks at it after this many seeds. */
const FIRST_ROUND = 25;

export interface ExploreOptions extends RunnerOptions {
  /** Like `onProgress`, for the searches for the highest safe load, which follow the runs. */
  readonly onSearchProgress?: SearchContext["onProgress"];
  /**
   * Receives the figures of the first seed, without verdicts. Not called for a study of only two seeds.
   */
  readonly onFirstTable?: ((report: StudyReport) => void) | undefined;
}

/** Thrown if a study is stopped before every candidate has finished a seed. */
export class NothingToReportError extends Error {
  override readonly name = "NothingToReportError";
}

/**
 * Runs a study. It first measures one seed as cheaply as it can. Then all candidates run the seeds that
 * the study states, or with a `precision` twice as many in each round until that is reached. Further seeds go
 * only to open bounds, and to the candidates that it would recommend.
 *
 * @throws NothingToReportError if it was aborted too early
 */
export async function explore(stated: Study, options: ExploreOptions): Promise<StudyReport> {
  const { pool, onSearchProgress, onFirstTable, signal } = options;
  const runSeeds = createSeedRunner(options);
  const opening = stated.candidates.filter(
    ({ name, inRange }) => (inRange?.place ?? 0) === 0 || name === stated.baseline,
  );
  const exclusions = await exclusionsAmong(stated, opening, runSeeds);
  // Differences need a baseline that runs.
  const replacement = stated.isBaselineStated ? undefined : opening.find(({ name }) => !exclusions.has(name));
  const study = { ...stated, baseline: replacement?.name ?? stated.baseline };
  exclusions.delete(study.baseline);
  const empty = emptyCells(
    study,
    opening.filter(({ name }) => !exclusions.has(name)),
  );
  const runAll = async (cells: readonly StudyCell[], request: Omit<RunRequest, "cell">) =>
    withEqualSeeds(
      await runSeeds(
        study,
        cells.map((cell) => ({ cell, ...request })),
      ),
    );

  const skipped = costlyMeasures(study);
  const checksFromSeed = firstCheckedSeed(study);
  const isReusable = skipped.length === 0 && checksFromSeed > 1;
  const hasFirstLook = study.seeds > SEEDS_MIN;
  const firstLook = hasFirstLook
    ? await runAll(empty, { firstSeed: 1, lastSeed: 1, checksFromSeed: UNCHECKED, skipped })
    : empty;
  if (seedsIn(firstLook) > 0) onFirstTable?.(reportOf(study, firstLook, null, tableOf(study, firstLook)));

  let cells = isReusable ? firstLook : empty;
  const checked = { lastSeed: Math.min(study.seeds, LAST_CHECKED_SEED), checksFromSeed };
  cells = await runAll(cells, { firstSeed: seedsIn(cells) + 1, ...checked });
  for (let isEnough = false; !isEnough;) {
    const done = seedsIn(cells);
    const lastSeed =
      study.precision === null ? study.seeds : Math.min(study.seeds, Math.max(FIRST_ROUND, 2 * done));
    cells = await runAll(cells, {
      firstSeed: done + 1,
      lastSeed,
      checksFromSeed: UNCHECKED,
    });
    isEnough =
      seedsIn(cells) < lastSeed ||
      lastSeed === study.seeds ||
      precisionOf(study, tableOf(study, cells))?.isReached === true;
  }
  if (seedsIn(cells) === 0) cells = firstLook;
  if (seedsIn(cells) === 0) throw new NothingToReportError("no seed was run with every policy");
  const { search, rows } = isDecision(study)
    ? await decide({ ...study, seeds: seedsIn(cells) }, { cells, exclusions }, runSeeds, signal)
    : { search: null, rows: tableOf(study, cells) };
  const report = reportOf(study, cells, search, rows);
  return signal?.aborted === true
    ? { ...report, isInterrupted: true }
    : withSafeLoads(study, report, { pool, signal, onProgress: onSearchProgress });
}

function seedsIn(cells: readonly StudyCell[]): number {
  return Math.min(...cells.map(({ runs }) => runs.length));
}

/** After an interruption, keeps only the seeds that all cells have finished. */
function withEqualSeeds(cells: readonly StudyCell[]): StudyCell[] {
  const seeds = seedsIn(cells);
  return cells.map((cell) => ({ ...cell, runs: cell.runs.slice(0, seeds) }));
}

function tableOf(study: Study, cells: readonly StudyCell[]): StudyRow[] {
  const candidates = groupBy(cells, ({ candidate }) => candidate);
  return createTabulator({ ...study, seeds: seedsIn(cells) }).compare([...candidates.values()]);
}

/** @param cells the runs that all of the first candidates made */
function reportOf(
  study: Study,
  cells: readonly StudyCell[],
  search: BoundVerdict | null,
  rows: readonly StudyRow[],
): StudyReport {
  const chosen = study.candidates.find(({ name }) => name === recommendedIn(search)[0]);
  return {
    name: study.name,
    story: study.story,
    assumptions: assumptionsOf(study, chosen),
    defaults: defaultTexts(
      study,
      cells.flatMap(({ defaults = [] }) => defaults),
      chosen,
    ),
    ...(study.guarantees && { guarantees: study.guarantees }),
    baseline: study.baseline,
    seeds: seedsIn(cells),
    ...(study.isQuick && { isQuick: true }),
    isInterrupted: false,
    policies: [...new Set(rows.map(({ policy }) => policy))],
    ...(study.range && { range: study.range }),
    conditions: study.conditions.map(conditionName),
    measures: study.measures,
    ...(study.sweeps !== undefined && { sweeps: study.sweeps }),
    ...(study.years !== undefined && { years: study.years }),
    rows,
    precision: precisionOf(study, rows),
    search,
  };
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
  const bounds = study.bounds.filter(limitsLoad);
  const subjects = searched.map(({ parts, ranAs: { policy, under } }) => ({
    bounds: bounds.filter((bound) => isAbout(bound, parts)),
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
    safeLoad: {
      ...options,
      confirmSeeds: options.confirmSeeds ?? options.seeds,
      bounds: bounds.map(({ text }) => text),
    },
    isInterrupted: searched.some((_, index) => results[index] === undefined),
  };
}

/**
 * Finds the widest confidence interval, relative to its value. A share below 10% counts as 10%, because
 * measuring rare events more precisely would need too many runs. Other values that are zero in all runs are
 * ignored.
 */
function precisionOf(study: Study, rows: readonly StudyRow[]): ReachedPrecision | null {
  const { precision: wanted } = study;
  if (wanted === null) return null;
  let reached = 0;
  let worst = "";
  for (const row of rows) {
    for (const [index, { value, low, high }] of row.estimates.map(withFailures).entries()) {
      if (value === null || low === Infinity) continue;
      const { unit } = measureByName(study.measures[index] as string) as Measure;
      const least = unit === "share" ? SHARE_MIN : unit === "per thousand" ? SHARE_MIN * 1000 : 0;
      const size = Math.max(Math.abs(value), least);
      // If failures leave the confidence interval without an upper bound, count its half-width as 100% of the
      // value.
      const half = high === Infinity ? 1 : (high - low) / 2 / (size === 0 ? 1 : size);
      if (half <= reached) continue;
      reached = half;
      worst = `${study.measures[index]} of ${row.policy} (${row.condition})`;
    }
  }
  return { wanted, reached, isReached: reached <= wanted, worst };
}

const SHARE_MIN = 0.1;

import type { MonitorLevel } from "../contract/monitor-level.ts";
import type { DroppedFault } from "../plan/draw/draw-plan-faults.ts";
import type { Scenario } from "../plan/scenario/scenario.ts";
import type { Opaque } from "../contract/opaque.ts";

/** The fields of a scenario that flags replace. A command that repeats a run must repeat these flags. */
export interface ScenarioOverrides {
  readonly strategy?: string | undefined;
  readonly monitors?: MonitorLevel | undefined;
}

/** Picks the overrides that are set. */
export function overridesOf({ strategy, monitors }: ScenarioOverrides): {
  strategy?: string;
  monitors?: MonitorLevel;
} {
  return { ...(strategy !== undefined && { strategy }), ...(monitors !== undefined && { monitors }) };
}

/** A row of a campaign: a scenario under a subject. It runs with every seed of the campaign. */
export interface Job extends ScenarioOverrides {
  readonly scenario: Scenario;
  readonly policy: string;
  /** The path of the system, if it is the user's own. */
  readonly system?: string | undefined;
  /** Its share of a hunt or a time budget. Default: the weight of the scenario. */
  readonly weight?: number | undefined;
  /** When its first run is due in a hunt or a time budget. At 1, a job of weight 1 has earned the time of an average run. */
  readonly firstTurn?: number | undefined;
  /** Whether its tally counts what runs of the user's code. */
  readonly reportsCode?: boolean | undefined;
  /** For a scenario of trials: the pairs of requests, whose numbers are its seeds. */
  readonly trials?: Opaque<"catalog", object> | undefined;
  /** Its own seeds. Default: those of the campaign, or of its shard. */
  readonly seeds?: SeedRange | undefined;
  /** Called for each fault that is left out when a plan is drawn. A job with it cannot be sent to a worker. */
  readonly onDropped?: ((dropped: DroppedFault) => void) | undefined;
  /** The paths of further invariants to check. */
  readonly invariantFiles?: readonly string[] | undefined;
}

/** Both ends belong to the range. */
export interface SeedRange {
  readonly first: number;
  readonly last: number;
}

/** The most seeds of one campaign. They take hours, and a larger number is most likely a typing error. */
export const SEEDS_MAX = 10_000_000;

export function countSeeds({ first, last }: SeedRange): number {
  return last - first + 1;
}

/** Every 50th seed runs twice. */
const RERUN_EVERY = 50;

/**
 * Whether a seed belongs to the sample that runs twice. This depends on the seed alone, so the sample is the
 * same however the seeds are distributed over workers.
 *
 * @param withFirst whether the first seed belongs to it
 */
export function isRerun(seed: number, seeds: SeedRange, withFirst: boolean): boolean {
  return (withFirst && seed === seeds.first) || seed % RERUN_EVERY === 0;
}

const CHECKED = { allUpTo: 20, every: 8 };

/** Whether a run decodes its calls just for the warnings of built-in checks. That takes time, so a long campaign has a sample. */
export function isChecked(seed: number, seeds: SeedRange): boolean {
  return countSeeds(seeds) <= CHECKED.allUpTo || (seed - seeds.first) % CHECKED.every === 0;
}

/** A run with aimed faults decodes the kinds of its calls anyway. The rest adds a tenth, which the first seeds can afford. */
export const isCheckedIfAimed = (seed: number, seeds: SeedRange): boolean =>
  seed - seeds.first < CHECKED.allUpTo;

/** One of several parts of a campaign, each of which runs on another machine. `index` counts from 1. */
export interface Shard {
  readonly index: number;
  readonly count: number;
}

/**
 * The seeds of a shard. The parts of the range are consecutive and as equal as possible. Null if the shard
 * gets none.
 */
export function seedsOfShard({ first, last }: SeedRange, { index, count }: Shard): SeedRange | null {
  const total = countSeeds({ first, last });
  const before = Math.floor((total * (index - 1)) / count);
  const until = Math.floor((total * index) / count);
  return until === before ? null : { first: first + before, last: first + until - 1 };
}

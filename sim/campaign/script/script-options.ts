/** The options of `simulate()` that apply to every system. */
import type { ScenarioGiven } from "../testing/scenario-of.ts";
import { SEEDS_USUAL, seedsOf } from "../testing/seeds-of.ts";
import { optionsGiven } from "../../engine/plan/given.ts";
import { shown } from "../../engine/plan/load/load-problem.ts";
import type { GivenInvariant } from "../../engine/registry/given-invariants.ts";
import type { SeedRange } from "../../engine/registry/job.ts";
import type { ScriptLimits } from "../../engine/run/script/script-loop.ts";

export interface ScriptOptions extends ScriptLimits {
  /** A scenario whose random faults run in the background. Its cluster, network and settings become the defaults. Its workload is not used. */
  readonly scenario?: ScenarioGiven | undefined;
  /** The number of seeds, from seed 1 on, or a range. Default: 20. */
  readonly seeds?: number | SeedRange | undefined;
  /** Runs only this seed, whatever `seeds` says. */
  readonly seed?: number | undefined;
  /** Invariants that must hold besides the policy's guarantees: objects, built-in names, or paths of files. */
  readonly invariants?: readonly GivenInvariant[] | undefined;
  /** Called at the end for each kind of call that the built-in checks could not judge. Default: a warning, but a failure for a missing `await` or a cluster that does not recover. */
  readonly onUnchecked?: ((calls: string) => void) | undefined;
  /** The folder for the HTML report of a failure, or `false` for no report. Default: `node_modules/.cache/cache-sim-scripts`. */
  readonly report?: string | false | undefined;
}

const OPTIONS: Readonly<Record<keyof ScriptOptions, true>> = {
  scenario: true,
  seeds: true,
  seed: true,
  invariants: true,
  onUnchecked: true,
  report: true,
  limitMs: true,
  stepsMax: true,
};

/**
 * @param own the names of the options that only this system has
 * @throws RangeError
 */
export function checkedOptions<Options extends ScriptOptions>(
  given: Options,
  own: Readonly<Record<Exclude<keyof Options, keyof ScriptOptions>, true>>,
): Options {
  const options = optionsGiven("simulate", given, { ...own, ...OPTIONS } as Record<
    keyof Options,
    true
  >) as Options;
  for (const name of ["seed", "limitMs", "stepsMax"] as const) requireWholeNumber(name, options[name]);
  const { report = false } = options;
  if (report !== false && typeof report !== "string")
    throw new RangeError(`simulate: report: expected a folder or false, got ${shown(report)}`);
  return options;
}

export function requireWholeNumber(name: string, value = 0): void {
  if (!Number.isSafeInteger(value) || value < 0)
    throw new RangeError(`simulate: ${name}: expected a whole number, zero or more, got ${shown(value)}`);
}

export function scriptSeeds({ seed, seeds = SEEDS_USUAL }: ScriptOptions): SeedRange {
  return seedsOf(seed === undefined ? seeds : { first: seed, last: seed });
}

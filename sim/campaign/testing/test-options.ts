import { optionsGiven } from "../../engine/plan/given.ts";
import type { CheckScenarioOptions } from "./check-scenario.ts";
import { SEEDS_USUAL } from "./seeds-of.ts";
import { TIMER_MS_MAX } from "../../engine/world/quantities/quantity-text.ts";

export interface SimTestOptions extends CheckScenarioOptions {
  /**
   * The time limit for all seeds together, in milliseconds. Default: a minute for each seed, and one for
   * loading.
   */
  readonly timeoutMs?: number | undefined;
}

const KNOWN: Readonly<Record<keyof SimTestOptions, true>> = {
  policy: true,
  system: true,
  variant: true,
  seeds: true,
  invariants: true,
  releases: true,
  isStrict: true,
  failingPlans: true,
  timeoutMs: true,
};

/**
 * The time allowed per seed, as in a campaign. Test runners' default of a few seconds is too short to load a
 * service.
 */
const RUN_MS = 60_000;

/** @throws RangeError for an option that does not exist */
export function readTestOptions(
  given: SimTestOptions | undefined,
): SimTestOptions & { readonly timeoutMs: number } {
  const options = optionsGiven("simTest", given, KNOWN);
  return { ...options, timeoutMs: options.timeoutMs ?? timeoutFor(options) };
}

/** The default timeout. Invalid seeds are tolerated here, because the test itself reports them. */
function timeoutFor({ seeds }: SimTestOptions): number {
  const range = seeds ?? SEEDS_USUAL;
  const count = typeof range === "object" ? range.last - range.first + 1 : range;
  return Math.min(TIMER_MS_MAX, RUN_MS * (count >= 1 ? count + 1 : 1));
}

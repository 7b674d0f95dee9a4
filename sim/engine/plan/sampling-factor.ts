/** Chooses the sampling factor: how many real keys and requests each simulated one represents. */
import { KEYS_MAX } from "../contract/traffic.ts";
import { originCapacity } from "../world/origin/origin-settings.ts";
import { keyGroups } from "./key-groups.ts";
import type { Scenario } from "./scenario/scenario.ts";

const FACTORS = [10_000, 5000, 2000, 1000, 500, 200, 100, 50, 20, 10, 5, 2];
/** The minimum sizes that a sample needs to be reliable. */
const LEAST = { keys: 1000, records: 100, queriesPerTimeout: 10, requestsPerSecond: 10 };
/**
 * The largest error in the hit ratio that simulating only a sample of the workload may cause. A popular key
 * in the sample gets only some of its real requests but expires just as often, so its miss rate is too high.
 */
const HIT_RATIO_ERROR_MAX = 0.005;

/** The scenario's sampling factor, or 1 if it is not sampled. */
export function samplingFactorOf(scenario: Scenario): number {
  const { sample } = scenario.workload;
  if (sample === undefined) return 1;
  return sample.share === "auto" ? largestFactorOf(scenario) : Math.round(1 / sample.share);
}

/**
 * The largest factor that leaves a reliable sample. If there is none, the smallest factor whose sample fits
 * in a run.
 */
export function largestFactorOf(scenario: Scenario): number {
  const possible = FACTORS.filter((factor) => fitsRun(scenario, factor));
  return possible.find((factor) => sampleShortfall(scenario, factor) === null) ?? possible.at(-1) ?? 1;
}

export function fitsRun(scenario: Scenario, factor: number): boolean {
  return realKeyCountOf(scenario) / factor <= KEYS_MAX;
}

export function realKeyCountOf({ workload }: Pick<Scenario, "workload">): number {
  return workload.sample?.realKeys ?? workload.keys.length;
}

/** Why a sample is too small to be trusted. Null if it is large enough. */
export function sampleShortfall(scenario: Scenario, factor: number): string | null {
  const { workload, origin, application, thresholds } = scenario;
  const { rate, deadlineMs, valueLength } = workload;
  if (origin === undefined || rate === undefined) return null;
  const perSecond = Math.max(rate.perSecond, ...(rate.changes ?? []).map((change) => change.perSecond));
  const { recordsMax = Infinity, bytesMax = Infinity } = thresholds ?? {};
  const queries = (originCapacity(origin) * (application?.timeout ?? deadlineMs)) / 1000;
  const amounts = [
    [realKeyCountOf(scenario), LEAST.keys, "keys"],
    [Math.min(recordsMax, bytesMax / (valueLength?.max ?? 1)), LEAST.records, "values in a full node"],
    [perSecond, LEAST.requestsPerSecond, "requests a second"],
    [Math.round(queries), LEAST.queriesPerTimeout, "queries that the origin serves within one timeout"],
  ] as const;
  for (const [real, least, what] of amounts)
    if (real / factor < least)
      return `it leaves ${Math.floor(real / factor)} ${what}, and ${least} are needed`;
  const requestsPerTtl = (perSecond * (application?.ttl ?? Infinity)) / 1000 / factor;
  return extraKeyCount(scenario, factor) > HIT_RATIO_ERROR_MAX * requestsPerTtl
    ? "the hottest keys would get too few requests within application.ttl"
    : null;
}

/**
 * How many more keys the sample has than `factor` implies. Each sampled key stands for a group of real keys,
 * and the most popular keys are in groups smaller than `factor`.
 */
function extraKeyCount(scenario: Scenario, factor: number): number {
  let count = 0;
  for (const { size } of keyGroups(scenario.workload.popularity, realKeyCountOf(scenario), factor)) {
    if (size === factor) break;
    count += 1 - size / factor;
  }
  return count;
}

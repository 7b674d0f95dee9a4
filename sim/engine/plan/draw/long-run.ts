/**
 * Decides which checks a run samples to save time. A search for bugs keeps all checks, however many
 * operations it has.
 */
import type { Plan } from "../../contract/plan.ts";
import type { Draw } from "../../kernel/draw.ts";
import { scenarioOperationCount } from "../arrivals.ts";
import { samplingRateText } from "../../contract/sampling.ts";
import { realKeyCountOf, samplingFactorOf } from "../sampling-factor.ts";
import { isMeasurement, type Scenario } from "../scenario/scenario.ts";

const LONG_FROM_OPERATIONS = 20_000;
const RERUN_OPERATIONS = 1000;
/** Up to this many keys, all are checked. The final reads cost one operation for each key and machine. */
const ALL_KEYS_MAX = { measurement: 1000, other: 10_000 };
const SAMPLE = { popular: 25, others: 225 };

/**
 * Whether the scenario is a long performance measurement, which gets reduced checks. It must have a request
 * rate, an origin database or `measure: true`. Bounds in `expect` alone do not make it one.
 */
function isLongMeasurement(scenario: Scenario): boolean {
  return (
    isMeasurement({ ...scenario, expect: [] }) && scenarioOperationCount(scenario) >= LONG_FROM_OPERATIONS
  );
}

export function skipsCostlyMonitors(scenario: Scenario): boolean {
  return scenario.monitors !== "all" && isLongMeasurement(scenario);
}

/**
 * Shortens a long measurement for the rerun that checks determinism. Returns null if the whole run should be
 * repeated.
 */
export function shortenedForRerun(scenario: Scenario): Scenario | null {
  if (!skipsCostlyMonitors(scenario)) return null;
  const { workload } = scenario;
  return {
    ...scenario,
    workload: { ...workload, operations: Math.ceil(RERUN_OPERATIONS / workload.clients) },
  };
}

function samplesKeys(scenario: Scenario, keyCount: number): boolean {
  if (keyCount > ALL_KEYS_MAX.other && scenario.workload.trace === undefined) return true;
  if (keyCount <= ALL_KEYS_MAX.measurement || scenario.monitors === "all") return false;
  return scenario.workload.rate !== undefined || isLongMeasurement(scenario);
}

/** Describes for reports each way in which the checks of a scenario are reduced. */
export function sampledChecksOf(scenario: Scenario): string[] {
  const { trace } = scenario.workload;
  const [factor, keyCount] = [samplingFactorOf(scenario), realKeyCountOf(scenario)];
  // With a recorded trace, each seed uses a different excerpt and so a different number of keys. The report
  // can then only say above which number of keys sampling applies.
  const condition = trace === undefined ? "" : ` where a run had over ${ALL_KEYS_MAX.measurement}`;
  return [
    ...(factor > 1
      ? [
          `${samplingRateText(factor)} of the ${String(keyCount).replaceAll(/\B(?=(\d{3})+$)/g, ",")} keys were simulated (measures are scaled to the real traffic, or have no evidence if a sample cannot show them)`,
        ]
      : []),
    ...(samplesKeys(scenario, trace === undefined ? keyCount / factor : Infinity)
      ? [`consistency was checked on a sample of ${SAMPLE.popular + SAMPLE.others} keys${condition}`]
      : []),
    ...(skipsCostlyMonitors(scenario) ? ["only the basic monitors ran"] : []),
  ];
}

/**
 * Samples the keys to check: the most popular ones, and one from each equal slice of the rest. Returns
 * undefined if all keys are checked.
 */
export function drawKeySample(scenario: Scenario, keys: readonly string[], draw: Draw): Plan["keySample"] {
  if (!samplesKeys(scenario, keys.length)) return undefined;
  const startOf = (part: number): number =>
    SAMPLE.popular + Math.floor((part * (keys.length - SAMPLE.popular)) / SAMPLE.others);
  const others = Array.from(
    { length: SAMPLE.others },
    (_, part) => keys[draw.at(part).int("key", startOf(part), startOf(part + 1) - 1)] as string,
  );
  return { keys: [...keys.slice(0, SAMPLE.popular), ...others], of: keys.length };
}

import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { type Loaded, shown, valueOf } from "../../engine/plan/load/load-problem.ts";
import { loadScenario } from "../../engine/plan/load/load-scenario.ts";
import { RecordingError } from "../../engine/plan/recorded/recording.ts";
import type { Scenario, ScenarioInput } from "../../engine/plan/scenario/scenario.ts";
import { isLoaded } from "../../engine/registry/given-plan.ts";
import { type Registry, namesFor, namesOf } from "../../engine/registry/registry.ts";
import { createRecordingReader } from "../../engine/files/recordings.ts";
import { readScenarioFile } from "../../engine/files/scenario-file.ts";
import { isShippedScenario, shippedFile, shippedFolder } from "../../engine/files/shipped-files.ts";
import {
  configurationRemarks,
  isMapping,
  OPTIONS_FIELD,
} from "../../engine/plan/scenario/scenario-configuration.ts";
import type { ShippedScenarioName } from "./shipped-scenario-name.ts";
import { warnOnce } from "./warn-once.ts";

/**
 * A scenario as programs pass it: the path of a file, the name of a scenario in the folder `scenarios` or in
 * this package, or an object, either loaded or with the content of a file.
 */
export type ScenarioGiven = ShippedScenarioName | (string & {}) | Scenario | ScenarioInput | Loaded<Scenario>;

/**
 * @param subject if it is one of a user's system, the user's scenario may name the invariants of that system
 * @throws RangeError with everything that is wrong with the scenario
 */
export function scenarioOf(given: ScenarioGiven, registry: Registry, subject?: string): Scenario {
  const known = subject === undefined ? namesOf(registry) : namesFor(registry, subject);
  if (typeof given === "string") {
    const file = scenarioFileOf(given);
    return valueOf(readScenarioFile(file, isShippedScenario(file) ? namesOf(registry) : known));
  }
  const scenario = isLoaded(given) ? valueOf(given) : given;
  if (typeof scenario !== "object" || scenario === null) {
    throw new RangeError(`expected a scenario, or the path of one, got ${shown(scenario)}`);
  }
  if (isRead(scenario)) return scenario;
  return valueOf(loadScenario(JSON.stringify(withoutCode(scenario, registry), null, 2), "scenario", known));
}

/** JSON would silently drop the functions among the options of `cache`. An empty mapping keeps the name of such an option. */
function withoutCode(scenario: ScenarioInput, { systems }: Registry): ScenarioInput {
  if (!isMapping(scenario[OPTIONS_FIELD])) return scenario;
  function dataOf(value: unknown): unknown {
    const builtIn = systems.flatMap(({ policies }) => policies).find((policy) => policy === value);
    if (builtIn !== undefined) return builtIn.name;
    try {
      const text = JSON.stringify(value);
      return text === undefined && value !== undefined ? {} : value;
    } catch {
      // A transport or a clock may refer to itself.
      return {};
    }
  }
  const options = Object.entries(scenario[OPTIONS_FIELD]).map(([name, value]) => [name, dataOf(value)]);
  return { ...scenario, [OPTIONS_FIELD]: Object.fromEntries(options) };
}

/** As `scenarioOf`, for a caller that draws plans. It warns of the configured options that those plans ignore. */
export function scenarioToDraw(given: ScenarioGiven, registry: Registry, subject?: string): Scenario {
  const scenario = scenarioOf(given, registry, subject);
  for (const remark of configurationRemarks(scenario)) warnOnce(remark);
  return scenario;
}

/** The policy of a library function that was given none: `abd`, unless the user's scenario is meant only for others. */
export function defaultPolicyOf({ isShipped, policies = [] }: Partial<Scenario> = {}): string {
  return isShipped === true || policies.includes("abd") ? "abd" : (policies[0] ?? "abd");
}

/** A loaded scenario has all defaults, and its times are numbers. */
function isRead(scenario: Scenario | ScenarioInput): scenario is Scenario {
  return typeof (scenario as Partial<Scenario>).phases?.safetyMs === "number";
}

/**
 * Also reads the rows of the recorded trace, if the scenario names one.
 *
 * @throws RangeError with everything that is wrong with it
 */
export async function completeScenarioOf(
  scenario: ScenarioGiven,
  registry: Registry,
  subject?: string,
): Promise<Scenario> {
  const found = scenarioToDraw(scenario, registry, subject);
  return typeof scenario === "string" ? withNamedFiles(found, scenarioFileOf(scenario)) : found;
}

/** Reads the recorded trace and the CPU calibration that a scenario names, relative to its file. @throws RangeError */
export async function withNamedFiles(scenario: Scenario, file: string): Promise<Scenario> {
  try {
    return await createRecordingReader().complete(scenario, file);
  } catch (error) {
    throw error instanceof RecordingError ? new RangeError(error.message) : error;
  }
}

/**
 * The path for a word: the word itself if it is a path, or else a scenario in the folder `scenarios` or in
 * this package.
 */
export function scenarioFileOf(word: string): string {
  if (statSync(word, { throwIfNoEntry: false })?.isFile() === true) return word;
  const isPath = /\.(ya?ml|json)$/.test(word) || /[/\\]/.test(word);
  const cwd = process.cwd();
  const file = isPath ? word : join("scenarios", `${word}.yaml`);
  const found = shippedFile(file, cwd) ?? file;
  // If no file exists, the loader suggests the nearest name, for which it needs a folder that exists.
  const isHopeless = !isPath && found === file && !existsSync("scenarios");
  return isHopeless ? join(shippedFolder("scenarios", cwd), `${word}.yaml`) : found;
}

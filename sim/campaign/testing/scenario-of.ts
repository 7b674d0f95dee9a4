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
import { warnOnce } from "./warn-once.ts";

/** The build lists the files of `scenarios/` here, so that an editor can complete their names. */
export type ShippedScenarioName = never;

/**
 * A scenario argument: a file path, the name of a scenario in `scenarios/` or of a built-in one, a loaded
 * scenario, or an object with the contents of a file.
 */
// oxlint-disable-next-line typescript/no-redundant-type-constituents -- The build fills in the names.
export type ScenarioGiven = ShippedScenarioName | (string & {}) | Scenario | ScenarioInput | Loaded<Scenario>;

/**
 * Loads a scenario argument.
 *
 * @param subject the tested policy or system; a user's scenario may name the invariants of that system
 * @throws RangeError that lists all of the scenario's problems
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

/**
 * Replaces functions in the `cache` options with empty objects, because JSON would silently drop those
 * options.
 */
function withoutCode(scenario: ScenarioInput, { systems }: Registry): ScenarioInput {
  if (!isMapping(scenario[OPTIONS_FIELD])) return scenario;
  function dataOf(value: unknown): unknown {
    const builtIn = systems.flatMap(({ policies }) => policies).find((policy) => isCopyOf(policy, value));
    if (builtIn !== undefined) return builtIn.name;
    try {
      const text = JSON.stringify(value);
      return text === undefined && value !== undefined ? {} : value;
    } catch {
      // Use an empty object in place of an option that JSON cannot serialize, such as a transport or clock
      // with circular references.
      return {};
    }
  }
  const options = Object.entries(scenario[OPTIONS_FIELD]).map(([name, value]) => [name, dataOf(value)]);
  return { ...scenario, [OPTIONS_FIELD]: Object.fromEntries(options) };
}

/** A system lists copies of its policy objects, with further fields. */
function isCopyOf(listed: { readonly name: string }, given: unknown): boolean {
  if (!isMapping(given) || given["name"] !== listed.name) return false;
  return Object.entries(given).every(([field, value]) => Reflect.get(listed, field) === value);
}

/** Like `scenarioOf`, but also warns about configured options that the generated plans will ignore. */
export function scenarioToDraw(given: ScenarioGiven, registry: Registry, subject?: string): Scenario {
  const scenario = scenarioOf(given, registry, subject);
  for (const remark of configurationRemarks(scenario)) warnOnce(remark);
  return scenario;
}

/** The default policy for library functions: `abd`, unless the user's scenario lists only other policies. */
export function defaultPolicyOf({ isShipped, policies = [] }: Partial<Scenario> = {}): string {
  return isShipped === true || policies.includes("abd") ? "abd" : (policies[0] ?? "abd");
}

/**
 * Whether the scenario is already loaded, in which case its defaults are filled in and its times are numbers.
 */
function isRead(scenario: Scenario | ScenarioInput): scenario is Scenario {
  return typeof (scenario as Partial<Scenario>).phases?.safetyMs === "number";
}

/**
 * Like `scenarioToDraw`, but also reads the scenario's recorded trace, if any. @throws RangeError with all
 * problems
 */
export async function completeScenarioOf(
  scenario: ScenarioGiven,
  registry: Registry,
  subject?: string,
): Promise<Scenario> {
  const found = scenarioToDraw(scenario, registry, subject);
  return typeof scenario === "string" ? withNamedFiles(found, scenarioFileOf(scenario)) : found;
}

/**
 * Reads the recorded trace and the CPU calibration that a scenario names, relative to its file. @throws
 * RangeError
 */
export async function withNamedFiles(scenario: Scenario, file: string): Promise<Scenario> {
  try {
    return await createRecordingReader().complete(scenario, file);
  } catch (error) {
    throw error instanceof RecordingError ? new RangeError(error.message) : error;
  }
}

/**
 * Resolves a file path or a scenario name to a path. A name refers to `scenarios/`, or else to a built-in
 * scenario.
 */
export function scenarioFileOf(word: string): string {
  if (statSync(word, { throwIfNoEntry: false })?.isFile() === true) return word;
  const isPath = /\.(ya?ml|json)$/.test(word) || /[/\\]/.test(word);
  const cwd = process.cwd();
  const file = isPath ? word : join("scenarios", `${word}.yaml`);
  const found = shippedFile(file, cwd) ?? file;
  // If the name is unknown and there is no `scenarios/` folder, return a path among the built-in scenarios,
  // so that the loader's error can suggest a similar name from there.
  const isHopeless = !isPath && found === file && !existsSync("scenarios");
  return isHopeless ? join(shippedFolder("scenarios", cwd), `${word}.yaml`) : found;
}

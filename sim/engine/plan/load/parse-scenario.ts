/** Turns the content of a scenario file, or one condition of a study, into a checked scenario. */
import { dirname } from "node:path";
import { checkSampling } from "../scenario/scenario-check-sampling.ts";
import { checkScenario } from "../scenario/scenario-check.ts";
import { ConfigurationError, isMapping, OPTIONS_FIELD } from "../scenario/scenario-configuration.ts";
import { type Scenario, scenarioSchema } from "../scenario/scenario.ts";
import { findingsOf, valueAt } from "./load-issues.ts";
import { type Configurator, type KnownNames, problem } from "./load-names.ts";
import type { ContentProblem } from "./load-problem.ts";

type Known = Omit<KnownNames, "systems">;
type Fields = Readonly<Record<string, unknown>>;
type Configured = ReturnType<Configurator>;

interface ParsedScenario {
  readonly scenario?: Scenario;
  readonly problems: ContentProblem[];
}

/** @param file the scenario's path, to which the path of a `config` file is relative */
export function parseScenario(content: unknown, file: string, known: Known): ParsedScenario {
  const parsed = parseConfigured(content, file, known);
  if (parsed.scenario === undefined || parsed.problems.length > 0) return parsed;
  // Check sampling last, because the size of a sample depends on the configured limits.
  return { ...parsed, problems: checkSampling(parsed.scenario) };
}

function parseConfigured(content: unknown, file: string, known: Known): ParsedScenario {
  if (!isMapping(content) || (content[OPTIONS_FIELD] ?? content["config"]) === undefined)
    return parseFields(content, known);
  const { [OPTIONS_FIELD]: options, config, ...own } = content;
  const field = options === undefined ? "config" : OPTIONS_FIELD;
  if (known.configure === undefined)
    return { problems: [problem([field], "this field applies only to the built-in system: remove it")] };
  let configured: Configured;
  try {
    configured = known.configure({ [OPTIONS_FIELD]: options, config }, dirname(file));
  } catch (error) {
    if (error instanceof ConfigurationError) return { problems: [problem([error.field], error.message)] };
    throw error;
  }
  const { fields, overridden } = withDefaults(own, configured);
  const { scenario, problems } = parseFields(fields, known);
  if (scenario === undefined || problems.length > 0) {
    const located = (each: ContentProblem): ContentProblem =>
      valueAt(own, each.path) === undefined && valueAt(fields, each.path) !== undefined
        ? problem([field], `${each.path.join(".")}: ${each.message}`)
        : each;
    return { problems: problems.map(located) };
  }
  const { thresholds, ...completed } = configured.complete(scenario);
  const notes = [...configured.notes, ...overridden.map((name) => `${name} overrides the configured value`)];
  const configuration = { ...completed, options: configured.options, notes };
  return { scenario: { ...scenario, thresholds, configuration }, problems };
}

function parseFields(content: unknown, known: Known): ParsedScenario {
  const { data, error } = scenarioSchema.safeParse(content);
  if (error !== undefined) return { problems: findingsOf(scenarioSchema, content, error.issues) };
  return { scenario: data, problems: checkScenario(data, known) };
}

function withDefaults(
  own: Fields,
  { policy, defaults }: Configured,
): { fields: Fields; overridden: string[] } {
  const fields: Record<string, unknown> = { ...(policy !== undefined && { policies: [policy] }), ...own };
  const overridden: string[] = [];
  for (const [section, values] of Object.entries(defaults)) {
    const written = own[section] ?? {};
    const given = Object.entries(values).filter(([, value]) => value !== undefined);
    if (given.length === 0 || !isMapping(written)) continue;
    fields[section] = { ...Object.fromEntries(given), ...written };
    for (const [name, value] of given) {
      if (JSON.stringify(written[name] ?? value) !== JSON.stringify(value))
        overridden.push(`${section}.${name}`);
    }
  }
  return { fields, overridden };
}

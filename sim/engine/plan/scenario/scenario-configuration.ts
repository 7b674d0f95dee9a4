/** The fields with which a scenario names a deployed configuration. The system under test interprets them. */
import { z } from "zod";
import type { Plan } from "../../contract/plan.ts";

/** The field for the options that a program passes to the built-in system. */
export const OPTIONS_FIELD = "cache";

const settings = z.record(z.string(), z.unknown());
const source = z.union([z.string(), settings]);

export const configurationFields = {
  config: z
    .union([source, z.array(source)])
    .optional()
    .describe(
      "The server's settings: the path of its --config file or env file, relative to this file, or the settings themselves. In a list, later entries win.",
    ),
  [OPTIONS_FIELD]: (settings as z.ZodType<object, object>)
    .optional()
    .describe(
      "Options of createCache or joinCluster. They override `config`, and the scenario's other fields override both.",
    ),
};

export type ConfigurationFields = { readonly [Field in keyof typeof configurationFields]?: unknown };

/**
 * The parts of a deployed configuration that a loaded scenario keeps, besides the fields that it has filled
 * in. It holds no secrets.
 */
export interface ScenarioConfiguration {
  /** The options of each node, for a script that runs with this scenario. */
  readonly options: object;
  readonly nodeOptions?: Plan["nodeOptions"];
  /** The names of the options that apply to a script, but not to the scenario's own workload. */
  readonly scriptOnly: readonly string[];
  /** Lines for the user about options that are ignored or overridden. */
  readonly notes: readonly string[];
}

export class ConfigurationError extends RangeError {
  readonly field: keyof ConfigurationFields;

  constructor(field: keyof ConfigurationFields, message: string) {
    super(message);
    this.field = field;
  }
}

/** Returns notes for the user about the parts of a scenario's configuration that its plans do not test. */
export function configurationRemarks(scenario: {
  readonly name: string;
  readonly configuration?: ScenarioConfiguration | undefined;
}): string[] {
  const { notes = [], scriptOnly = [] } = scenario.configuration ?? {};
  const unused = `these options apply only to scripts of simulate(), and are ignored: ${scriptOnly.join(", ")}`;
  return [...notes, ...(scriptOnly.length === 0 ? [] : [unused])].map((note) => `${scenario.name}: ${note}`);
}

export function isMapping(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

import { z } from "zod";
import { scenarioSchema } from "../../sim/engine/plan/scenario/scenario.ts";

/**
 * The JSON Schema of scenario files, for editors that complete and check YAML. It describes what a file
 * contains (`20ms`), and not the parsed values. It uses draft 7, because the YAML language server supports
 * that best.
 */
export function scenarioJsonSchema(): Record<string, unknown> {
  const { $schema, ...schema } = z.toJSONSchema(scenarioSchema, { io: "input", target: "draft-7" });
  return { $schema, title: "A scenario of cache-sim", ...schema };
}

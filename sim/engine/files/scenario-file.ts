import { readFileSync } from "node:fs";
import { readScenario } from "../plan/load/load-file.ts";
import type { KnownNames } from "../plan/load/load-names.ts";
import type { Loaded } from "../plan/load/load-problem.ts";
import { type Scenario, SCENARIO_SETS } from "../plan/scenario/scenario.ts";
import { isShippedScenario } from "./shipped-files.ts";

/** Reads a scenario file, and sets `isShipped` if it is one of this package's scenarios. */
export function readScenarioFile(file: string, known: Omit<KnownNames, "systems">): Loaded<Scenario> {
  const loaded = readScenario(file, known);
  if (!loaded.ok || !isShippedScenario(file)) return loaded;
  return { ok: true, value: { ...loaded.value, isShipped: true } };
}

/**
 * Drops the built-in scenario files whose text mentions none of the given tags. This is a quick filter,
 * because parsing every file would dominate the startup time.
 */
export function mayBeIn(tags: readonly string[], files: readonly string[]): readonly string[] {
  if (tags.length === 0 || !tags.every((tag) => Object.hasOwn(SCENARIO_SETS, tag))) return files;
  return files.filter((file) => {
    if (!isShippedScenario(file)) return true;
    const text = readFileSync(file, "utf8");
    return tags.some((tag) => text.includes(tag));
  });
}

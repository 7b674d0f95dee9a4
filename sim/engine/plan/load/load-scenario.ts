import { valueAt } from "./load-issues.ts";
import type { KnownNames } from "./load-names.ts";
import { failed, type Loaded, problemsOf } from "./load-problem.ts";
import type { FileKind } from "./load-text.ts";
import { loadUnambiguous } from "./load-unambiguous.ts";
import { PLAN_FORMAT } from "../../contract/plan.ts";
import type { Scenario } from "../scenario/scenario.ts";
import { parseScenario } from "./parse-scenario.ts";

export const scenarioFile: FileKind = {
  what: "a scenario",
  bytesMax: 1_048_576,
  hint: "it needs at least a name and a story",
};

/**
 * Parses a scenario from the text of a YAML or JSON file. Returns the scenario, or everything that is wrong
 * with it. The only file that it reads is the one that `config` names.
 *
 * @param file the file name for error messages
 */
export function loadScenario(
  text: string,
  file: string,
  known: Omit<KnownNames, "systems">,
): Loaded<Scenario> {
  return loadUnambiguous<Scenario>(text, file, scenarioFile, (source) => {
    if (valueAt(source.value, ["format"]) === PLAN_FORMAT) {
      const message = "this is a plan, not a scenario: give it to `cache-sim replay`";
      return failed(problemsOf(file, source, [{ path: ["format"], at: "value", message }]));
    }
    const { scenario, problems } = parseScenario(source.value, file, known);
    if (scenario === undefined || problems.length > 0) return failed(problemsOf(file, source, problems));
    return { ok: true, value: scenario };
  });
}

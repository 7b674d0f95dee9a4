/** Finds the scenarios among the YAML files of a project. */
import { readScenario, readTextFile } from "../engine/plan/load/load-file.ts";
import { scenarioFile } from "../engine/plan/load/load-scenario.ts";
import { withoutOwn } from "../engine/plan/load/load-names.ts";
import { knownNames } from "./known.ts";
import { ownScenarioFiles } from "./scenario-files.ts";
import { isStudy } from "./study-files.ts";
import { problemLines, UsageError } from "./usage-error.ts";

export interface OwnScenario {
  readonly file: string;
  /**
   * Whether the file is in the project's `scenarios/` folder, whose scenarios run by default instead of the
   * built-in ones.
   */
  readonly isUsual: boolean;
  readonly namesPolicies: boolean;
}

/** @throws UsageError if a file in `scenarios/` is not a valid scenario, because `run` would reject it too */
export function ownScenarios(yamls: readonly string[], cwd: string, remarks: string[]): OwnScenario[] {
  const usual = ownScenarioFiles(cwd).map((file) => `./${file.replaceAll("\\", "/")}`);
  const fileByName = new Map<string, string>();
  return [...new Set([...usual, ...yamls.filter(hasStory)])].flatMap((file) => {
    const isUsual = usual.includes(file);
    const loaded = readScenario(file, withoutOwn(knownNames));
    if (!loaded.ok) {
      if (isUsual) throw new UsageError(problemLines(loaded));
      if (!isStudy(file)) remarks.push(`left out: ${problemLines(loaded)[0]}`);
      return [];
    }
    const { name, policies } = loaded.value;
    const other = fileByName.get(name);
    if (other !== undefined && !isUsual) {
      remarks.push(`left out: ${file}, which has the same name as ${other}`);
      return [];
    }
    fileByName.set(name, file);
    return [{ file, isUsual, namesPolicies: policies !== undefined }];
  });
}

/** Every scenario has a `story` field. Apart from studies, other YAML files rarely have one. */
function hasStory(file: string): boolean {
  const text = readTextFile(file, scenarioFile);
  return text.ok && /\bstory["']?\s*:/.test(text.value);
}

/**
 * Prepares the scenario that the base commit runs. A scenario file holds both a test and the settings of the
 * tested system. The base must run the changed test, but with its own settings.
 */
// oxlint-disable-next-line no-restricted-imports -- The temporary scenario must keep its settings whole, and is no output.
import { mkdirSync, existsSync, writeFileSync } from "node:fs";
import { basename, dirname, isAbsolute, join, relative, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { parseDocument, stringify } from "yaml";
import type { DocumentRow } from "../../campaign/search/document/document.ts";
import { readScenario, readTextFile } from "../../engine/plan/load/load-file.ts";
import { scenarioFile } from "../../engine/plan/load/load-scenario.ts";
import { isMapping } from "../../engine/plan/scenario/scenario-configuration.ts";
import { knownNames } from "../known.ts";
import { scenarioWord } from "./base-checkout.ts";
import { foldersAbove, repositoryRoot, isInside } from "./checkout.ts";

const SETTINGS = ["config", "cache", "cluster", "timing", "thresholds", "application"];

interface BaseScenario {
  /** The name or path by which to pass the scenario on the command line when the base commit is tested. */
  readonly word: string;
  /** A temporary file or folder, which the caller removes. */
  readonly created?: string | undefined;
  /** The reason why the base cannot run this scenario, if there is one. */
  readonly obstacle?: string;
}

type Row = Pick<DocumentRow, "file" | "scenario" | "policy">;

/** @param folder the folder of the base checkout that corresponds to `cwd` */
export function baseScenario(row: Row, cwd: string, folder: string): BaseScenario {
  const word = scenarioWord(row, cwd);
  const now = isAbsolute(word) && isInside(repositoryRoot(cwd), word) ? fieldsIn(word) : undefined;
  if (now === undefined) return { word };
  const counterpart = resolve(folder, relative(cwd, word));
  const before = fieldsIn(counterpart);
  const fields = { ...now };
  for (const name of SETTINGS) {
    fields[name] = (before ?? now)[name];
    if (fields[name] === undefined) delete fields[name];
  }
  if (fields["config"] === undefined && isDeepStrictEqual(fields, now)) return { word };
  const found = isDeepStrictEqual(fields, before) ? { word: counterpart } : writeBeside(counterpart, fields);
  // Skip the comparison if the base commit is configured with another policy, because passing `--policy`
  // would override that configuration.
  const [policiesNow, policiesBefore] = [policiesIn(word), policiesIn(found.word)];
  return policiesBefore.length === 0 ||
    policiesBefore.includes(row.policy) ||
    isDeepStrictEqual(policiesNow, policiesBefore)
    ? found
    : { ...found, obstacle: `the base is configured with the policy ${policiesBefore.join(", ")}` };
}

/**
 * Writes a temporary scenario next to `file`, so that relative paths in its `config` resolve to the base's
 * files.
 */
function writeBeside(file: string, fields: object): BaseScenario {
  const word = join(dirname(file), `.cache-sim-${process.pid}-${basename(file)}`);
  const created = foldersAbove(word).findLast((each) => !existsSync(each));
  try {
    mkdirSync(dirname(word), { recursive: true });
    writeFileSync(word, stringify(fields), { mode: 0o600 });
    return { word, created };
  } catch (error) {
    return { word, obstacle: `the scenario could not be copied to the base: ${(error as Error).message}` };
  }
}

function fieldsIn(file: string): Readonly<Record<string, unknown>> | undefined {
  const text = readTextFile(file, scenarioFile);
  const document = text.ok ? parseDocument(text.value, { merge: true }) : undefined;
  const content: unknown = document?.errors.length === 0 ? document.toJS() : undefined;
  return isMapping(content) ? content : undefined;
}

function policiesIn(file: string): readonly string[] {
  const loaded = readScenario(file, knownNames);
  return (loaded.ok ? loaded.value.policies : undefined) ?? [];
}

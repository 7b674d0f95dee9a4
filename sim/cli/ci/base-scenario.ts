/** A scenario file holds a test and the settings of the tested system. The base runs the change's test with its own settings. */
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
import { isInside, scenarioWord } from "./base-checkout.ts";
import { foldersAbove, repositoryRoot } from "./checkout.ts";

const SETTINGS = ["config", "cache", "cluster", "timing", "thresholds", "application"];

interface BaseScenario {
  /** Names the scenario on the base's command line. */
  readonly word: string;
  /** A temporary file or folder, which the caller removes. */
  readonly created?: string | undefined;
  /** Why the base must not run the row. */
  readonly obstacle?: string;
}

type Row = Pick<DocumentRow, "file" | "scenario" | "policy">;

/** @param folder the base's counterpart of `cwd` */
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
  // The base is called with --policy, which would replace the policy that it has configured.
  const [policiesNow, policiesBefore] = [policiesIn(word), policiesIn(found.word)];
  return policiesBefore.length === 0 ||
    policiesBefore.includes(row.policy) ||
    isDeepStrictEqual(policiesNow, policiesBefore)
    ? found
    : { ...found, obstacle: `the base is configured with the policy ${policiesBefore.join(", ")}` };
}

/** In this folder, the relative paths of `config` lead to the base's files. */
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

/** The question for a program that does not start. Each names the command or the variable that lifts it, as far as it is known. */
import { readFileSync, statSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { ignoredAmong } from "../../engine/files/git-ignore.ts";
import { type Draft, isFile } from "./draft.ts";
import { SQLITE3 } from "./kinds.ts";
import { findNamed } from "./project/own-files.ts";
import { buildCommands } from "./project/preparations.ts";
import { likelyDatabase, nodeMajorMin } from "./project/products.ts";
import { commandIn } from "./project/workspace.ts";
import type { Question } from "./questions.ts";

/** @param problem with the last words of the program */
type Cause = (draft: Draft, problem: string) => Question | undefined;

const EXAMPLE =
  /(?:\.(?:example|sample|template|dist)|(?<=config|settings)[_-](?:example|sample|template))(?=\.\w+$|$)|^(?:example|sample)[._-](?=config|settings)/;
const SETTINGS = /\.(?:json5?|ya?ml|toml|ini)$/;
const SETTINGS_BYTES_MAX = 100_000;
const NAMED_MAX = 3;
const START = "The program does not start";

/** It needs no quotes in a command. */
const isPlain = (path: string): boolean => /^[\w./@-]+$/.test(path);

const sqlite3: Cause = ({ root, apps: [app] }, problem) => {
  if (!SQLITE3.test(problem)) return undefined;
  const kind = likelyDatabase(app);
  const files = findNamed(app.folder, SETTINGS)
    .filter((file) => !/package|lock|compose/.test(basename(file)))
    .filter((file) => isFile(file) && statSync(file).size <= SETTINGS_BYTES_MAX)
    .filter((file) => /sqlite/i.test(readFileSync(file, "utf8")))
    .slice(0, NAMED_MAX)
    .map((file) => relative(root, file));
  const where = files.length === 0 ? "" : ` (see ${files.join(", ")})`;
  const way =
    kind === undefined
      ? "Choose better-sqlite3 or a database server in its settings"
      : `It has a client for ${kind} too: choose that, with the host localhost and any user, in its variables or its settings`;
  return {
    problem: `${START}: it uses the package sqlite3, which cannot be simulated even if it is built. ${way}${where}`,
    ways: ["env", "build"],
  };
};

const missingAddon: Cause = ({ root, apps: [app] }, problem) => {
  if (
    !/bindings file|loading it crashes|No native build|NODE_MODULE_VERSION|Cannot find module '[^']*\.node'/.test(
      problem,
    )
  )
    return undefined;
  const [, name] =
    /(?:node_modules\/|native addon (?=[\w@][^ ]*\/))((?:@[\w.-]+\/)?\w[\w.-]*)/.exec(problem) ?? [];
  const manager = [root, app.folder].some((each) => isFile(join(each, "pnpm-lock.yaml"))) ? "pnpm" : "npm";
  return {
    problem: `${START}: the addon of ${name ?? "a package"} is not built for this Node.js`,
    ways: ["build", "env"],
    choices: [commandIn(root, app.folder, `${manager} rebuild ${name ?? ""}`.trim())],
  };
};

/** For a backend that is commented out, since a package is missing. */
export function installQuestion({ backends }: Draft): Question | undefined {
  for (const { name, leftOut = "" } of backends) {
    const [command] = /\bnpm install --save-dev[\w@/. -]+$/.exec(leftOut) ?? [];
    if (command !== undefined)
      return {
        problem: `The machine ${name} needs packages that are not installed`,
        ways: ["build", "env"],
        choices: [command],
      };
  }
  return undefined;
}

const uncopiedExamples: Cause = ({ root, apps: [app] }) => {
  const copies = findNamed(app.folder, EXAMPLE)
    .map((example) => [example, `${dirname(example)}/${basename(example).replace(EXAMPLE, "")}`] as const)
    .filter(([example, own]) => isFile(example) && !isFile(own))
    .filter(([, own]) => (SETTINGS.test(own) || /\.[cm]?[jt]s$/.test(own)) && !/compose/.test(own));
  const ignored = ignoredAmong(copies.map(([example]) => example));
  const missing = copies
    .filter(([example]) => !ignored.has(example))
    .map((pair) => pair.map((path) => relative(root, path)));
  if (missing.length === 0 || !missing.flat().every(isPlain)) return undefined;
  return {
    problem: `${START}, and lacks ${missing.map(([, own]) => own).join(" and ")}, for which the project has examples`,
    ways: ["build", "env"],
    choices: [missing.map((pair) => `cp ${pair.join(" ")}`).join(" && ")],
  };
};

/** Often the page of a front end that is not built. The API does with an empty one. */
const missingFile: Cause = ({ root, apps: [app] }, problem) => {
  const [, named] = /ENOENT: no such file or directory, \w+ '([^']+)'/.exec(problem) ?? [];
  if (named === undefined) return undefined;
  const path = relative(root, resolve(app.launch.cwd ?? app.folder, named));
  const empty = /\.(?:html|ejs|css)$/.test(path) && isPlain(path) && !path.startsWith("..");
  return {
    problem: `${START}, and lacks ${path}`,
    ways: ["build", "env"],
    choices: [
      ...(empty ? [`mkdir -p ${dirname(path)} && touch ${path}`] : []),
      ...buildCommands(root, app.folder),
    ],
  };
};

const unbuilt: Cause = ({ root, apps: [app] }, problem) =>
  /Cannot find (?:module|package)|Could not resolve|there is no (?:module|file)|generate|production build/.test(
    problem,
  )
    ? { problem: START, ways: ["build", "env"], choices: buildCommands(root, app.folder) }
    : undefined;

/** The first that fits is asked. */
const CAUSES: readonly Cause[] = [
  sqlite3,
  ({ questions = [] }) => questions[0],
  missingAddon,
  uncopiedExamples,
  missingFile,
  unbuilt,
  installQuestion,
];

export function whyNotStarted(draft: Draft, problem: string, unset: readonly string[]): Question {
  const isAboutVariables = unset.length > 0 && !problem.includes("cannot be simulated");
  const question = CAUSES.reduce<Question | undefined>(
    (found, cause) => found ?? cause(draft, problem),
    undefined,
  ) ?? {
    problem: `${START}${isAboutVariables ? `. It has found these variables unset: ${unset.join(", ")}` : ""}`,
    ways: ["env", "build"],
  };
  const wanted = nodeMajorMin(draft.apps[0]);
  if (wanted <= Number.parseInt(process.versions.node)) return question;
  const version = `It asks for Node.js ${wanted}, and this is ${process.versions.node}: run cache-sim with that version`;
  return { ...question, problem: `${question.problem}. ${version}` };
}

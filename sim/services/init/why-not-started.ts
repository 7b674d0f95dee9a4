/**
 * Builds the question to ask when a program does not start, naming the command or variable that fixes it
 * where that is known.
 */
import { ignoredAmong } from "../nodejs/files/git-ignore.ts";
import { MISSING_ADDON } from "../machine-file/last-words.ts";
import { inputsSoFar, readFiles } from "../nodejs/files/inputs.ts";
import { type Draft, isFile } from "./draft.ts";
import { MISSING_TABLE, UNLOADED_SQLITE3 } from "./kinds.ts";
import { installedFolder } from "./project/manifest.ts";
import { findNamed } from "./project/own-files.ts";
import { buildCommands } from "./project/preparations.ts";
import { nodeMajorMin } from "./project/products.ts";
import { commandIn } from "./project/workspace.ts";
import type { Question } from "./questions.ts";
import { basename, dirname, join, relative, resolve } from "../nodejs/host/paths.ts";

/** Checks for one cause of a failed start. `problem` includes the program's last output. */
type Cause = (draft: Draft, problem: string) => Question | undefined;

const EXAMPLE =
  /(?:\.(?:example|sample|template|dist)|(?<=config|settings)[_-](?:example|sample|template))(?=\.\w+$|$)|^(?:example|sample)[._-](?=config|settings)/;
const SETTINGS = /\.(?:json5?|ya?ml|toml|ini)$/;
const START = "The program does not start";

/** Whether a path can be used in a shell command without quotes. */
const isPlain = (path: string): boolean => /^[\w./@-]+$/.test(path);

/**
 * Detects a missing or unbuilt `sqlite3` package. Sequelize and Knex hide the reason why it fails to load.
 */
const sqlite3: Cause = ({ root, apps: [app] }, problem) => {
  if (!UNLOADED_SQLITE3.test(problem)) return undefined;
  const isInstalled = installedFolder(app.folder, "sqlite3") !== undefined;
  return {
    problem: `${START}: the package sqlite3 is not ${isInstalled ? "built for this Node.js" : "installed"}`,
    ways: ["build", "env"],
    choices: [commandIn(root, app.folder, `npm ${isInstalled ? "rebuild" : "install"} sqlite3`)],
  };
};

const missingAddon: Cause = ({ root, apps: [app] }, problem) => {
  if (!MISSING_ADDON.test(problem)) return undefined;
  const [, name] =
    /(?:node_modules\/|native addon (?=[\w@][^ ]*\/))((?:@[\w.-]+\/)?\w[\w.-]*)/.exec(problem) ?? [];
  const manager = [root, app.folder].some((each) => isFile(join(each, "pnpm-lock.yaml"))) ? "pnpm" : "npm";
  return {
    problem: `${START}: the addon of ${name ?? "a package"} is not built for this Node.js`,
    ways: ["build", "env"],
    choices: [commandIn(root, app.folder, `${manager} rebuild ${name ?? ""}`.trim())],
  };
};

/** Suggests an install command if a backend is commented out because a package is missing. */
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

/**
 * Whether the program looked for the missing file `own`, or listed its folder as config libraries do, without
 * reading the example.
 */
function wasMissed(root: string, example: string, own: string): boolean {
  const looks = inputsSoFar();
  const isListed = dirname(own) !== root && looks.has(`list ${dirname(own)}`);
  return !readFiles.has(example) && (looks.has(`stat ${own}`) || looks.has(`file ${own}`) || isListed);
}

const uncopiedExamples: Cause = ({ root, apps: [app] }) => {
  const copies = findNamed(app.folder, EXAMPLE)
    .map((example) => [example, `${dirname(example)}/${basename(example).replace(EXAMPLE, "")}`] as const)
    .filter(([example, own]) => isFile(example) && !isFile(own) && wasMissed(root, example, own))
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

/**
 * Detects a missing file. It is often a page of an unbuilt front end, in which case an empty file is enough
 * for the API.
 */
const missingFile: Cause = ({ root, apps: [app] }, problem) => {
  const [, named] = /ENOENT: no such file or directory, \w+ '([^']+)'/.exec(problem) ?? [];
  if (named === undefined) return undefined;
  const path = relative(root, resolve(app.launch.cwd ?? app.folder, named));
  const empty = /\.(?:html|ejs|css)$/.test(path) && isPlain(path) && !path.startsWith("..");
  return {
    problem: `${START}, and lacks ${path}`,
    ways: ["build", "env", "setup"],
    choices: [
      ...(empty ? [`mkdir -p ${dirname(path)} && touch ${path}`] : []),
      ...buildCommands(root, app.folder),
    ],
  };
};

const missingTables: Cause = (_, problem) =>
  MISSING_TABLE.test(problem) ? { problem: `${START}, and lacks tables`, ways: ["setup", "env"] } : undefined;

const unbuilt: Cause = ({ root, apps: [app] }, problem) =>
  /Cannot find (?:module|package)|Could not resolve|there is no (?:module|file)|generate|production build/.test(
    problem,
  )
    ? { problem: START, ways: ["build", "env"], choices: buildCommands(root, app.folder) }
    : undefined;

/**
 * The checks for known causes of a failed start. The first that matches determines what the user is asked.
 */
const CAUSES: readonly Cause[] = [
  sqlite3,
  ({ questions = [] }) => questions[0],
  missingAddon,
  missingTables,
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
    problem: `${START}${isAboutVariables ? `. It read these variables, which are unset: ${unset.join(", ")}` : ""}`,
    ways: ["env", "build", "setup"],
  };
  const wanted = nodeMajorMin(draft.apps[0]);
  if (wanted <= Number.parseInt(process.versions.node)) return question;
  const version = `It asks for Node.js ${wanted}, and this is ${process.versions.node}: run cache-sim with that version`;
  return { ...question, problem: `${question.problem}. ${version}` };
}

/** Interprets the commands that run `package.json` scripts: package managers and task runners. */
import { join, relative } from "../../nodejs/host/paths.ts";
import { isFile } from "../draft.ts";
import { optionsOf, withoutDashes } from "./command-options.ts";
import type { Follower } from "./follower.ts";
import { packageOf } from "./locate.ts";
import { readManifest } from "./manifest.ts";
import { matches, runScript, type Shell, wordsOf } from "./shell.ts";
import { selectPackages, workspaceOf } from "./workspace.ts";

const BUILD_SCRIPT =
  /^(?:build|compile|generate|codegen|clean|lint|typecheck|install)\b|:(?:build|generate)$/;
/** Interprets a script along with its `pre` script. Returns whether the package has the script. */
export function runPackageScript(
  follower: Follower,
  name: string,
  args: readonly string[],
  shell: Shell,
): boolean {
  const folder = packageOf(shell.folder) ?? shell.folder;
  const { scripts } = readManifest(folder);
  const text =
    scripts.get(name) ??
    (name === "start" && isFile(join(folder, "server.js")) ? "node server.js" : undefined);
  if (text === undefined) return false;
  // Run the script in the package's folder, unless the shell is in a build folder, whose package.json starts
  // the built files.
  const own = {
    ...structuredClone(shell),
    folder: /^(?:dist|build|out)$/.test(relative(folder, shell.folder)) ? shell.folder : folder,
    args: [],
  };
  if (BUILD_SCRIPT.test(name) && !/watch|dev|start/.test(name)) follower.leaveOut([`the script ${name}`]);
  else {
    runScript(scripts.get(`pre${name}`) ?? "", structuredClone(own), follower);
    runScript(text, own, follower, args);
  }
  return true;
}

function inPackages(
  follower: Follower,
  filters: readonly string[],
  shell: Shell,
  work: (own: Shell) => void,
): void {
  const folders = selectPackages(workspaceOf(packageOf(shell.folder) ?? shell.folder), filters);
  if (folders.length === 0) follower.leaveOut([`the package ${filters.join(", ")}`]);
  for (const folder of folders) {
    const run = (): void => work({ ...structuredClone(shell), folder });
    if (folders.length > 1) follower.inBackground(run);
    else run();
  }
}

export function packageManager(
  follower: Follower,
  rest: readonly string[],
  shell: Shell,
  name: string,
): void {
  const filter = name === "npm" ? /^(?:-w|--workspace)$/ : /^(?:-F|--filter|--include|--from)$/;
  const takesValue = new RegExp(`${filter.source}|^(?:-C|--prefix|--dir|--cwd)$`);
  const filters: string[] = [];
  let [words, isEverywhere, isExec] = [rest, false, false];
  // npm also accepts its own options after the script name.
  for (let isFirst = true; ; isFirst = false) {
    const anywhere = isFirst && name === "npm" && !/^(?:exec|x)$/.test(words[0] ?? "");
    const { all, operands } = optionsOf(words, takesValue, anywhere);
    const [verb = "", ...others] = operands;
    filters.push(...all(filter));
    for (const folder of all(/^(?:-C|--prefix|--dir|--cwd)$/)) follower.cd(folder, shell);
    isEverywhere ||= all(/^(?:-r|--recursive|-ws|--workspaces)$/).length > 0 || verb === "workspaces";
    isExec ||= /^(?:exec|dlx|x)$/.test(verb);
    if (verb === "workspace") filters.push(others.shift() ?? "");
    words = /^(?:run|run-script|exec|dlx|x|workspaces?|foreach)$/.test(verb) ? others : operands;
    if (words === operands) break;
  }
  const [script = "install", ...args] = words;
  const start = (own: Shell): void => {
    if (!isExec && runPackageScript(follower, script, withoutDashes(args), own)) return;
    if (/^(?:install|ci|i|rebuild)$/.test(script) || (isEverywhere && !isExec)) return;
    if (name === "bun" && !isExec) follower.leaveOut(["Bun: Node.js runs the program"]);
    if (name === "bun" && !isExec) follower.run(["node", ...words], own);
    else if (name === "npm" && !isExec) follower.leaveOut([`the script ${script}, which does not exist`]);
    else follower.run(words, own);
  };
  if (filters.length > 0 || isEverywhere) inPackages(follower, filters, shell, start);
  else start(shell);
}

export function taskRunner(follower: Follower, rest: readonly string[], shell: Shell, name: string): void {
  const { all, operands } = optionsOf(
    rest,
    /^(?:-[Fpt]|--(?:filter|scope|projects?|targets?|concurrency|ui|log-order))$/,
    true,
  );
  const words = operands.filter((each) => !/^(?:run|run-many|watch)$/.test(each));
  const isNamed = name === "nx" && words.length > 0;
  const [project = "", task = ""] = words.length > 1 ? words.toReversed() : (words[0]?.split(/:(.*)/) ?? []);
  const filters = isNamed
    ? [project]
    : all(/^(?:-[Fp]|--filter|--scope|--projects?)$/).flatMap((each) => each.split(","));
  for (const each of isNamed ? [task] : [...words, ...all(/^(?:-t|--targets?)$/)]) {
    const [script = "", owner] = each.split("#").toReversed();
    inPackages(follower, owner === undefined ? filters : [owner], shell, (own) =>
      runPackageScript(follower, script, [], own),
    );
  }
}

function scriptsLike(pattern: string, shell: Shell, separator: string): string[] {
  return [...readManifest(packageOf(shell.folder) ?? shell.folder).scripts.keys()].filter((name) =>
    matches(pattern, name, separator),
  );
}

export function concurrently(follower: Follower, rest: readonly string[], shell: Shell): void {
  const takesValue =
    /^(?:-[ncpsmlt]|--(?:names|name-separator|prefix(?:-colors|-length)?|success|max-processes|restart-(?:tries|after)|hide|timestamp-format|kill-signal|default-input-target))$/;
  for (const command of optionsOf(rest, takesValue, true).operands) {
    const [, pattern, args = ""] = /^(?:npm|yarn|pnpm|bun|node):(\S+)(.*)$/.exec(command) ?? [];
    const lines =
      pattern === undefined
        ? [command]
        : scriptsLike(pattern, shell, "").map((name) => `npm run ${name}${args}`);
    for (const line of lines) follower.inBackground(() => runScript(line, structuredClone(shell), follower));
  }
}

export function runAll(follower: Follower, rest: readonly string[], shell: Shell, program: string): void {
  let isParallel = program === "run-p";
  for (const word of rest) {
    if (/^(?:-[a-z]*p[a-z]*|--parallel)$/.test(word)) isParallel = true;
    else if (/^(?:-[a-z]*s[a-z]*|--sequential|--serial)$/.test(word)) isParallel = false;
    const [pattern = "", ...args] = wordsOf(word) ?? [];
    for (const name of scriptsLike(pattern, shell, ":")) {
      const run = (): void => void runPackageScript(follower, name, withoutDashes(args), shell);
      if (isParallel) follower.inBackground(run);
      else run();
    }
  }
}

/** Interprets shell scripts, Makefiles, and wrapper commands that only prepare another program's start. */
import { readUserText } from "../../../engine/files/env-file.ts";
import { basename, relative, resolve } from "../../nodejs/host/paths.ts";
import { isFile } from "../draft.ts";
import { afterDashes, optionsOf } from "./command-options.ts";
import type { Follower } from "./follower.ts";
import { readMakefile } from "./makefile.ts";
import { runner } from "./node-runners.ts";
import { runScript, type Shell, UNKNOWN } from "./shell.ts";

/** Interprets only the target's own recipe, since prerequisites mostly install, check or build. */
export function make(follower: Follower, rest: readonly string[], shell: Shell): void {
  const targets = readMakefile(shell.folder);
  if (rest.length === 0 || !rest.every((name) => targets.has(name)))
    return follower.leaveOut(["make", ...rest]);
  for (const { prerequisites, recipe } of rest.flatMap((name) => targets.get(name) ?? [])) {
    for (const name of prerequisites) follower.leaveOut(["make", name]);
    for (const line of recipe) runScript(line, structuredClone(shell), follower);
  }
}

export function mkdir(follower: Follower, rest: readonly string[], shell: Shell): void {
  const paths = optionsOf(rest, /^-m$/, true).operands.filter((each) => !each.includes(UNKNOWN));
  follower.found.folders.push(...paths.map((each) => resolve(shell.folder, each)));
}

export function source(follower: Follower, path: string, shell: Shell): void {
  if (/env/.test(basename(path)) && !path.endsWith(".sh")) return follower.envFile(path, shell);
  const file = follower.pathsOf(path, shell).find(isFile);
  if (file === undefined) follower.leaveOut([".", path]);
  else runScript(readUserText(file, path), shell, follower);
}

/**
 * Interprets one of the project's script files, which may be on the image's `PATH`. Returns whether it was
 * found.
 */
export function runFile(follower: Follower, path: string, args: readonly string[], shell: Shell): boolean {
  const places = path.includes("/") ? [path] : [`/usr/local/bin/${path}`, `/usr/bin/${path}`, path];
  const file = places.flatMap((each) => follower.pathsOf(each, shell)).find(isFile);
  if (file === undefined || file.includes("/node_modules/")) {
    // Assume that a missing entrypoint script ends with `exec "$@"`, as most do, including the `node`
    // image's.
    if (!/entrypoint/.test(path)) return false;
    if (path !== "docker-entrypoint.sh") follower.leaveOut([path]);
    follower.run(args, shell);
    return true;
  }
  const text = readUserText(file, path);
  if (/^#!.*\b(?:node|tsx)\b/.test(text)) runner(follower, [relative(shell.folder, file), ...args], shell);
  else if (/^#!.*sh\b/.test(text) || !text.startsWith("#!")) runScript(text, { ...shell, args }, follower);
  else return false;
  return true;
}

export function sh(follower: Follower, rest: readonly string[], shell: Shell): void {
  const { all, operands } = optionsOf(rest, /^-\w*o$/);
  const [first = "", ...args] = operands;
  if (all(/^-\w*c\w*$/).length > 0) runScript(first, { ...shell, args: args.slice(1) }, follower);
  else if (first.includes("wait-for") || !runFile(follower, first, args, shell))
    follower.run(operands, shell);
}

export function wrapper(follower: Follower, rest: readonly string[], shell: Shell, name: string): void {
  if (name === "doppler" || name === "infisical") follower.leaveOut([`the variables of ${name}`]);
  follower.run(
    name === "dockerize" ? optionsOf(rest, /^-(?:wait|timeout|template|std)/).operands : afterDashes(rest),
    shell,
  );
}

export function dotenv(follower: Follower, rest: readonly string[], shell: Shell, name: string): void {
  const { all, operands } = optionsOf(
    rest[0] === "run" ? rest.slice(1) : rest,
    /^(?:-[efvcr]|--(?:file|env-file|env|environments))$/,
  );
  const cascade = all(/^-c$/)
    .flatMap((mode) => [`.env.${mode}.local`, ".env.local", `.env.${mode}`])
    .filter((each) => follower.exists(each, shell));
  const named = all(name === "dotenv" ? /^-e$/ : /^(?:-f|--file|--env-file)$/);
  // Reverse the order, because the first env file wins in these tools but the last one wins in a machine
  // file.
  for (const file of [...cascade, ...named].toReversed()) follower.envFile(file, shell);
  if (name === "env-cmd" && all(/^(?:-e|--environments)$/).length > 0)
    follower.leaveOut(["the variables of .env-cmdrc"]);
  follower.run([...all(name === "dotenvx" ? /^(?:-e|--env)$/ : /^-v$/), ...operands], shell);
}

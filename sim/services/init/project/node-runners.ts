/**
 * Interprets `node` commands, and the compilers, watchers and other tools that are run in place of `node`.
 */
import { tryOr } from "../../../engine/kernel/try-or.ts";
import { join, relative } from "../../nodejs/host/paths.ts";
import { parseNodeOptions } from "../../nodejs/program/node-options.ts";
import { fieldsOf, textOf } from "../../workloads/openapi/json.ts";
import { isFile } from "../draft.ts";
import { optionsOf } from "./command-options.ts";
import type { Follower } from "./follower.ts";
import { locate, type Located, packageOf, pathInBuild } from "./locate.ts";
import { readJson, readManifest } from "./manifest.ts";
import { runPackageScript } from "./package-scripts.ts";
import { runScript, setVariable, type Shell } from "./shell.ts";

export const BUILDERS =
  /^(?:tsc|tsup|tsdown|swc|babel|esbuild|webpack|rollup|vite|rimraf|prisma|drizzle-kit|nest|nx|ng|react-scripts)$/;
/** Matches preloaded compilers, which are dropped because the simulator's module loader does their job. */
const COMPILERS =
  /^(?:tsx|ts-node|tsconfig-paths|@poppinss\/ts-exec|@swc|esbuild-register|@babel|source-map-support)/;
/**
 * Matches Node.js options that change a program's behaviour. Other runner options only affect watching,
 * compiling or debugging.
 */
const OF_NODE =
  /^--(?:experimental-|unhandled-rejections|no-experimental|preserve-symlinks|max-http|insecure-http|openssl|tls-|expose-gc|permission|frozen)/;
const RUNNER_VALUES =
  /^(?:-[rwefiPCdsx]|--(?:require|import|(?:experimental-)?loader|conditions|watch-path|ext|ignore|include|exclude|project|tsconfig|config|env-file(?:-if-exists)?|delay|signal|run|exec))$/;
const locateAny = ({ place }: Follower, paths: readonly string[]): Located | undefined =>
  paths.map((path) => locate(path, place.prefersBuild)).find(Boolean);

function isAccepted(option: string): boolean {
  return tryOr(() => Boolean(parseNodeOptions(option)), false);
}

export function tscWatch(follower: Follower, rest: readonly string[], shell: Shell): void {
  runScript(optionsOf(rest, /^--on/, true).all(/^--on(?:First)?Success$/)[0] ?? "", shell, follower);
}

export function nodemon(follower: Follower, rest: readonly string[], shell: Shell): void {
  const folder = packageOf(shell.folder) ?? shell.folder;
  const { all, given, operands } = optionsOf(rest, new RegExp(`${RUNNER_VALUES.source}|^--watch$`), true);
  const config = {
    ...fieldsOf(readJson(join(folder, "package.json"))["nodemonConfig"]),
    ...readJson(join(shell.folder, all(/^--config$/)[0] ?? "nodemon.json")),
  };
  for (const [name, value] of Object.entries(fieldsOf(config["env"])))
    setVariable(shell, name, String(value));
  const exec = all(/^(?:-x|--exec)$/)[0] ?? (textOf(config["exec"]) || "node");
  const passed = given
    .filter(
      ([name]) =>
        !/^(?:-[xweiLdqVs]|--(?:exec|watch|ext|ignore|legacy-watch|delay|signal|config|quiet|verbose|exitcrash))$/.test(
          name,
        ),
    )
    .flatMap(([name, value]) => (value === undefined ? name : [name, value]));
  const { length } = follower.found.launches;
  runScript(exec, structuredClone(shell), follower, [...passed, ...operands]);
  if (follower.found.launches.length === length && operands.length === 0)
    runScript(exec, shell, follower, [...passed, "."]);
}

export function nest(follower: Follower, rest: readonly string[], shell: Shell): void {
  const { all, operands } = optionsOf(
    rest,
    /^(?:-[cpbe]|--(?:entryFile|sourceRoot|config|path|builder|exec|env-file))$/,
    true,
  );
  if (operands[0] !== "start") return follower.leaveOut(["nest", ...rest]);
  const config = readJson(join(shell.folder, all(/^(?:-c|--config)$/)[0] ?? "nest-cli.json"));
  const { sourceRoot, entryFile } = {
    ...config,
    ...fieldsOf(fieldsOf(config["projects"])[operands[1] ?? ""]),
  };
  for (const file of all(/^--env-file$/)) follower.envFile(file, shell);
  runner(
    follower,
    [join(textOf(sourceRoot) || "src", all(/^--entryFile$/)[0] ?? (textOf(entryFile) || "main"))],
    shell,
  );
}

/**
 * Records a package command such as `knex`, dropping watch flags and replacing build output paths with their
 * sources.
 */
export function tool(follower: Follower, rest: readonly string[], shell: Shell, program: string): void {
  const args = rest
    .filter((each) => each !== "-w" && each !== "--watch")
    .map((each) => {
      const found = each.includes("/") ? locateAny(follower, [join(shell.folder, each)]) : undefined;
      return found?.isBuilt === true ? relative(shell.folder, found.program) : each;
    });
  follower.found.launches.push(follower.launchOf({ program, isBuilt: false }, args, shell));
}

export function runner(follower: Follower, rest: readonly string[], shell: Shell): void {
  const at = rest.findIndex((each) => !each.startsWith("-"));
  const { all, given, operands } = optionsOf(
    /^(?:watch|start|run)$/.test(rest[at] ?? "") && at + 1 < rest.length && rest[at - 1] !== "--run"
      ? rest.toSpliced(at, 1)
      : rest,
    RUNNER_VALUES,
  );
  const [script] = all(/^--run$/);
  if (script !== undefined) return void runPackageScript(follower, script, operands, shell);
  const [file, ...args] = operands;
  if (file === undefined) return all(/^-[ep]$/).length > 0 ? follower.leaveOut(["node -e"]) : undefined;
  for (const path of all(/^--env-file$/)) follower.envFile(path, shell);
  for (const path of all(/^--env-file-if-exists$/))
    if (follower.exists(path, shell)) follower.envFile(path, shell);
  for (const path of [
    ...args.flatMap((each) => /^dotenv_config_path=(.*)/.exec(each)?.[1] ?? []),
    shell.env["DOTENV_CONFIG_PATH"] ?? [],
  ].flat())
    follower.envFile(path, shell);
  const options = given.flatMap(([name, value = ""]) => {
    if (/^(?:-r|--require|--import|--(?:experimental-)?loader)$/.test(name))
      return COMPILERS.test(value) ? [] : [name, preload(follower, value, shell)];
    if (name === "-C" || name === "--conditions") return [name, value];
    const option = value === "" ? name : `${name}=${value}`;
    if (name === "--unhandled-rejections" && value !== "throw" && isAccepted(option)) return [option];
    if (OF_NODE.test(name) && !isAccepted(option)) follower.leaveOut(["node", option]);
    return [];
  });
  if (options.length > 0)
    setVariable(shell, "NODE_OPTIONS", [shell.variables["NODE_OPTIONS"] ?? [], options].flat().join(" "));
  const command =
    /node_modules\/(?:\.bin\/)?(?:@(?=nestjs\/cli|mikro-orm\/cli))?([^/]+)/
      .exec(file)?.[1]
      ?.replace("nestjs", "nest") ?? "";
  if (follower.programs.knows(command) || BUILDERS.test(command))
    return follower.run([command, ...args], shell);
  // `ace serve` (AdonisJS) starts bin/server.js as a child process, so use that file directly.
  if (/^ace(?:\.js)?$/.test(file) && args[0] === "serve") return runner(follower, ["bin/server.js"], shell);
  if (/^ace(?:\.js)?$/.test(file) && args[0] === "build") return follower.leaveOut(["node ace build"]);
  const paths = follower
    .pathsOf(file, shell)
    .map((path) =>
      isFile(join(path, "package.json")) ? join(path, readManifest(path).main || "index") : path,
    );
  const found = locateAny(follower, paths);
  if (found !== undefined) return void follower.found.launches.push(follower.launchOf(found, args, shell));
  const output = paths.find((path) => pathInBuild(path) !== undefined);
  if (output !== undefined) follower.found.unbuilt.push(output);
  follower.leaveOut([`${file}, which does not exist`]);
}

/** Resolves a preloaded module to a specifier that `--require` accepts. */
function preload(follower: Follower, module: string, shell: Shell): string {
  const found = /^[./]/.test(module) ? locateAny(follower, follower.pathsOf(module, shell)) : undefined;
  return found === undefined ? module : `./${relative(shell.folder, found.program)}`;
}

/** Finds the Node.js programs that a shell command starts, through npm scripts, shell scripts and watchers. Nothing is executed. */
import { basename, join } from "node:path";
import { readUserText } from "../../../engine/files/env-file.ts";
import { textOf } from "../../workloads/openapi/json.ts";
import { isFile, type Launch, type Variables } from "../draft.ts";
import { readJson, readManifest } from "./manifest.ts";

/** A line for a shell, or its words. */
export type Command = string | readonly string[];

export interface FoundLaunch extends Launch {
  /** Whether the command names the output of a build. `program` is then its source, if that was found. */
  readonly isBuilt: boolean;
}

const TOKEN = /#.*|&&|\|\||[;&|\n]|\d?>+&?\s*[^\s;]+|(?:"(?:\\.|[^"\\])*"|'[^']*'|\\.|[^\s;&|>"'])+/g;
const MANAGERS = /^(?:npm|yarn|pnpm|bun)$/;
const RUNNERS =
  /^(?:node|nodemon|node-dev|tsx|ts-node(?:-dev|-esm)?|tsnd|babel-node|vite-node|esno|bun|pm2(?:-runtime|-docker)?|forever)$/;
const WRAPPERS = /^(?:exec|env|npx|bunx|cross-env|dotenvx?|env-cmd|dumb-init|tini)$/;
/** Commands of packages that serve or migrate. Others build, lint or wait. */
const TOOLS =
  /^(?:fastify|next|typeorm|knex|sequelize(?:-cli)?|node-pg-migrate|db-migrate|migrate-mongo|mikro-orm|postgrator|kysely)$/;
const TAKES_VALUE =
  /^(?:-[rwefiP]|--(?:require|import|loader|watch-path|ext|ignore|project|tsconfig|config|env-file|file|name|delay|signal))$/;
/** The loader does their work. */
const COMPILERS = /^(?:tsx|ts-node|tsconfig-paths|@swc|esbuild-register|@babel|source-map-support)/;
const OUTPUT = /^(?:dist|build|out|lib)\//;
const ENDINGS = ["", ".js", ".ts", ".mjs", ".mts", ".cjs", ".cts", "/index.js", "/index.ts"];
const DEPTH_MAX = 12;

/** The words of each simple command. */
export function splitCommands(line: string): string[][] {
  const commands: string[][] = [[]];
  for (const [token] of line.replaceAll("\\\n", " ").matchAll(TOKEN)) {
    if (/^[;&|\n]/.test(token)) commands.push([]);
    else if (!/^(?:#|\d?>)/.test(token))
      commands
        .at(-1)
        ?.push(
          token.replaceAll(
            /"((?:\\.|[^"\\])*)"|'([^']*)'|\\(.)/g,
            (_, double?: string, single?: string, escaped?: string) =>
              double?.replaceAll(/\\(["\\$])/g, "$1") ?? single ?? escaped ?? "",
          ),
        );
  }
  return commands.filter((words) => words.length > 0);
}

/** In the order in which they start. */
export function launchesOf(command: Command, folder: string, env: Variables = {}, depth = 0): FoundLaunch[] {
  const follow = (next: Command, more: Variables = {}): FoundLaunch[] =>
    launchesOf(next, folder, { ...env, ...more }, depth + 1);
  if (typeof command === "string") return splitCommands(command).flatMap((words) => follow(words));
  const [first, ...rest] = command;
  if (first === undefined || depth > DEPTH_MAX) return [];
  const [, variable, value = ""] = /^(\w+)=(.*)$/s.exec(first) ?? [];
  if (variable !== undefined)
    return launchesOf(rest, folder, { ...env, ...(!value.includes("$") && { [variable]: value }) }, depth);
  const name = basename(first).replace(/^typeorm-ts-node-.*/, "typeorm");
  const operands = withoutOptions(rest);
  const afterDashes = rest.includes("--") ? rest.slice(rest.indexOf("--") + 1) : undefined;
  if (WRAPPERS.test(name)) return follow(name.startsWith("dotenv") ? (afterDashes ?? operands) : operands);
  if (/^(?:ba|a|da)?sh$/.test(name))
    return follow(/^-\w*c$/.test(rest[0] ?? "") ? (operands[0] ?? "") : operands);
  if (name.startsWith("wait-for")) return follow(afterDashes ?? []);
  if (name.endsWith(".sh")) {
    const script = tailsOf(first)
      .map((tail) => join(folder, tail))
      .find(isFile);
    return [...(script === undefined ? [] : follow(readUserText(script, first))), ...follow(rest)];
  }
  if (MANAGERS.test(name)) {
    const [script = "", ...args] = withoutOptions(
      /^(?:run|run-script|exec)$/.test(operands[0] ?? "") ? operands.slice(1) : operands,
    );
    const commands = splitCommands(readManifest(folder).scripts.get(script) ?? "");
    commands.at(-1)?.push(...args.filter((each) => each !== "--"));
    if (commands.length > 0) return commands.flatMap((words) => follow(words));
    if (name !== "bun") return follow([script, ...args]);
  }
  if (name === "concurrently") return operands.flatMap((each) => follow(each.replace(/^npm:/, "npm run ")));
  if (name === "nest" && rest[0] === "start") {
    const { sourceRoot, entryFile } = readJson(join(folder, "nest-cli.json"));
    const entry = rest.includes("--entryFile") ? rest[rest.indexOf("--entryFile") + 1] : textOf(entryFile);
    return follow(["node", join(textOf(sourceRoot) || "src", entry || "main")]);
  }
  if (TOOLS.test(name)) return [{ program: name, args: toolArguments(rest, folder), env, isBuilt: false }];
  if (name === "nodemon") {
    const at = rest.findIndex((each) => each === "--exec" || each === "-x");
    const exec =
      at >= 0 ? (rest[at + 1] ?? "") : textOf(readJson(join(folder, "nodemon.json"))["exec"]) || "node";
    const others = (at >= 0 ? rest.toSpliced(at, 2) : rest)
      .filter((each) => each !== "-L" && each !== "--legacy-watch")
      .map((each) => (each === "--watch" ? "-w" : each));
    const runner = splitCommands(exec).at(-1) ?? [];
    const own = follow(runner);
    return own.length > 0
      ? own
      : follow([...runner, ...others, ...(withoutOptions(others).length === 0 ? ["."] : [])]);
  }
  return RUNNERS.test(name) ? launchOfRunner(rest, folder, env) : [];
}

function launchOfRunner(words: readonly string[], folder: string, env: Variables): FoundLaunch[] {
  const operands = withoutOptions(words);
  const [file, ...args] = /^(?:watch|start|run)$/.test(operands[0] ?? "")
    ? withoutOptions(operands.slice(1))
    : operands;
  if (file === undefined) return [];
  const tool = /node_modules\/(?:\.bin\/)?([^/]+)/.exec(file)?.[1] ?? "";
  if (TOOLS.test(tool)) return [{ program: tool, args: toolArguments(args, folder), env, isBuilt: false }];
  const options = words.slice(0, words.indexOf(file)).flatMap((each) => each.split("="));
  const preloads = options.flatMap((option, at) => {
    const module = options[at + 1] ?? "";
    return /^(?:-r|--require|--import)$/.test(option) && !COMPILERS.test(module) ? [option, module] : [];
  });
  const found = locate(file === "." ? readManifest(folder).main || "index" : file, folder);
  if (found === undefined || /(?:ecosystem|pm2)\.config\.|\.json$|\.ya?ml$/.test(file)) return [];
  return [
    { ...found, args, env: { ...env, ...(preloads.length > 0 && { NODE_OPTIONS: preloads.join(" ") }) } },
  ];
}

/** Without watching, and with sources in place of what is built from them. */
function toolArguments(args: readonly string[], folder: string): string[] {
  return args
    .filter((each) => each !== "-w" && each !== "--watch")
    .map((each) =>
      OUTPUT.test(each.replace(/^\.\//, ""))
        ? (locate(each, folder)?.program.slice(folder.length + 1) ?? each)
        : each,
    );
}

function withoutOptions(words: readonly string[]): readonly string[] {
  const [first = ""] = words;
  return first.startsWith("-") ? withoutOptions(words.slice(TAKES_VALUE.test(first) ? 2 : 1)) : words;
}

/** An absolute path is one in the image: `/app/src/a.js` may be `app/src/a.js`, `src/a.js` or `a.js` here. */
function tailsOf(path: string): string[] {
  const parts = path.split("/");
  return parts[0] === "" ? parts.slice(1).map((_, at) => parts.slice(at + 1).join("/")) : [join(path)];
}

/** A source is preferred to its build, which may be missing or out of date. */
function locate(file: string, folder: string): Pick<FoundLaunch, "program" | "isBuilt"> | undefined {
  for (const path of tailsOf(file)) {
    const isBuilt = OUTPUT.test(`${path}/`);
    const stem = path.replace(/^[^/]*\/?/, "").replace(/\.[cm]?js$/, "");
    const sources = isBuilt
      ? [join("src", stem), ...(path.startsWith("lib") ? [] : [stem, join("server", stem)])]
      : [];
    const program = [...sources, path, path.replace(/\.[cm]?js$/, "")]
      .flatMap((each) => ENDINGS.map((ending) => join(folder, each + ending)))
      .find(isFile);
    if (program !== undefined) return { program, isBuilt };
  }
  return undefined;
}

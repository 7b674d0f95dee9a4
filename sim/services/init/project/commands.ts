/** Finds the Node.js programs that a shell command starts, through npm scripts, shell scripts, watchers and process managers. */
import { existsSync } from "node:fs";
import { readUserText } from "../../../engine/files/env-file.ts";
import { parseNodeOptions } from "../../nodejs/program/node-options.ts";
import { fieldsOf, textOf } from "../../workloads/openapi/json.ts";
import { isFile, type Launch, type Variables } from "../draft.ts";
import { locate, type Located, packageOf, pathInBuild } from "./locate.ts";
import { readMakefile } from "./makefile.ts";
import { readJson, readManifest } from "./manifest.ts";
import { isPm2File, readPm2 } from "./pm2.ts";
import { type Commands, matches, runScript, setVariable, type Shell, UNKNOWN, wordsOf } from "./shell.ts";
import { selectPackages, workspaceOf } from "./workspace.ts";
import { basename, dirname, isAbsolute, join, relative, resolve } from "../../nodejs/host/paths.ts";

/** A line for a shell, or its words. */
export type Command = string | readonly string[];

export interface FoundLaunch extends Launch, Located {
  readonly cwd: string;
  readonly envFiles: readonly string[];
  /** Whether later commands run beside it. If not, they wait for its end. */
  isBackground?: boolean;
  /** What a process manager calls it, and how many of it that starts. */
  name?: string;
  count?: number;
}

/** Where a command is given. */
export interface Place {
  readonly folder: string;
  /** `UNKNOWN` for a secret. */
  readonly variables?: Readonly<Variables>;
  /** Where a path of the image is on this computer. */
  readonly hostPath?: (path: string) => string | undefined;
  readonly prefersBuild?: boolean;
  /** Whether the user has given it as a step of the setup. */
  readonly isSetup?: boolean;
}

export interface Started {
  /** In the order in which they start. */
  readonly launches: FoundLaunch[];
  /** The commands of installed packages that are not known to serve or to migrate. */
  readonly others: FoundLaunch[];
  /** Commands, options and variables that have no counterpart in `launches`. */
  readonly leftOut: string[];
  /** Outputs of a build that do not exist, and whose sources were not found. */
  readonly unbuilt: string[];
  /** The operands of `mkdir`. */
  readonly folders: string[];
}

/** Commands of packages that serve or migrate. */
export const TOOLS =
  /^(?:fastify|next|typeorm|knex|sequelize(?:-cli)?|node-pg-migrate|db-migrate|migrate-mongo|mikro-orm|postgrator|kysely)$/;
const RUNNERS =
  /^(?:node|node-dev|tsx|ts-node(?:-dev|-esm|-script)?|tsnd|babel-node|vite-node|esno|forever)$/;
/** These wait, print, or set permissions. */
const WITHOUT_BEARING =
  /^(?::|true|echo|printf|sleep|wait|trap|return|break|continue|umask|ulimit|unset|chown|chmod|ls|pwd|id|date|nc|pg_isready|mysqladmin|wait-on|wait-port|corepack)$/;
const BUILD_SCRIPT =
  /^(?:build|compile|generate|codegen|clean|lint|typecheck|install)\b|:(?:build|generate)$/;
const BUILDERS =
  /^(?:tsc|tsup|tsdown|swc|babel|esbuild|webpack|rollup|vite|rimraf|prisma|drizzle-kit|nest|nx|ng|react-scripts)$/;
/** The loader does their work. */
const COMPILERS =
  /^(?:tsx|ts-node|tsconfig-paths|@poppinss\/ts-exec|@swc|esbuild-register|@babel|source-map-support)/;
/** Options of Node.js that change what a program does. Other options of a runner watch, compile or debug. */
const OF_NODE =
  /^--(?:experimental-|unhandled-rejections|no-experimental|preserve-symlinks|max-http|insecure-http|openssl|tls-|expose-gc|permission|frozen)/;
const RUNNER_VALUES =
  /^(?:-[rwefiPCdsx]|--(?:require|import|(?:experimental-)?loader|conditions|watch-path|ext|ignore|include|exclude|project|tsconfig|config|env-file(?:-if-exists)?|delay|signal|run|exec))$/;
const DEPTH_MAX = 16;
const COMMANDS_MAX = 10_000;
const WORDS_SHOWN = 3;

interface Options {
  /** The values of the options whose name matches. One without a value gives "". */
  readonly all: (name: RegExp) => string[];
  readonly given: readonly (readonly [name: string, value: string | undefined])[];
  readonly operands: readonly string[];
}

/** Options end at `--`, and at the first operand unless they may stand `anywhere`. */
function optionsOf(words: readonly string[], takesValue = /^$/, anywhere = false): Options {
  const given: [string, string | undefined][] = [];
  const [rest, operands] = [[...words], [] as string[]];
  for (let word = rest.shift(); word !== undefined && word !== "--"; word = rest.shift()) {
    if (word.startsWith("-")) {
      const [name = "", value] = word.split(/=(.*)/s);
      given.push([name, value ?? (takesValue.test(name) ? rest.shift() : undefined)]);
    } else if (operands.push(word) > 0 && !anywhere) break;
  }
  const all = (wanted: RegExp): string[] =>
    given.filter(([name]) => wanted.test(name)).map(([, value]) => value ?? "");
  return { all, given, operands: [...operands, ...rest] };
}

const withoutDashes = (words: readonly string[]): readonly string[] =>
  words[0] === "--" ? words.slice(1) : words;
const afterDashes = (words: readonly string[]): readonly string[] =>
  words.includes("--") ? words.slice(words.indexOf("--") + 1) : [];

function isAccepted(option: string): boolean {
  try {
    return Boolean(parseNodeOptions(option));
  } catch {
    return false;
  }
}

/** Follows one command. Each method takes the arguments of a program, and a shell of its own. */
class Follower implements Commands {
  readonly found: Started = { launches: [], others: [], leftOut: [], unbuilt: [], folders: [] };
  private readonly place: Place;
  readonly takesInput: boolean;
  private depth = 0;
  private count = 0;

  private readonly known: readonly (readonly [
    RegExp,
    (rest: readonly string[], shell: Shell, name: string) => void,
  ])[] = [
    [
      /^(?:exec|env|cross-env|dumb-init|tini|nohup|time|command)$/,
      (rest, shell) => this.run(optionsOf(rest, /^-u$/).operands, shell),
    ],
    [/^(?:gosu|su-exec|timeout)$/, (rest, shell) => this.run(optionsOf(rest).operands.slice(1), shell)],
    [/^(?:npx|bunx|pnpx)$/, (rest, shell) => this.run(optionsOf(rest, /^(?:-p|--package)$/).operands, shell)],
    [/^(?:eval|cross-env-shell)$/, (rest, shell) => runScript(rest.join(" "), shell, this)],
    [/^(?:wait-for.*|dockerize|doppler|infisical)$/, (rest, shell, name) => this.wrapper(rest, shell, name)],
    [/^(?:dotenvx?|env-cmd)$/, (rest, shell, name) => this.dotenv(rest, shell, name)],
    [/^(?:ba|a|da|z)?sh$/, (rest, shell) => this.sh(rest, shell)],
    [/^(?:npm|yarn|pnpm|bun)$/, (rest, shell, name) => this.manager(rest, shell, name)],
    [/^(?:turbo|lerna|nx)$/, (rest, shell, name) => this.taskRunner(rest, shell, name)],
    [/^(?:concurrently|conc)$/, (rest, shell) => this.concurrently(rest, shell)],
    [/^(?:npm-run-all2?|run-[sp])$/, (rest, shell, name) => this.runAll(rest, shell, name === "run-p")],
    [/^pm2(?:-runtime|-docker|-dev)?$/, (rest, shell) => this.pm2(rest, shell)],
    [/^nodemon$/, (rest, shell) => this.nodemon(rest, shell)],
    [
      /^tsc-watch$/,
      (rest, shell) =>
        runScript(optionsOf(rest, /^--on/, true).all(/^--on(?:First)?Success$/)[0] ?? "", shell, this),
    ],
    [/^nest$/, (rest, shell) => this.nest(rest, shell)],
    [/^make$/, (rest, shell) => this.make(rest, shell)],
    [/^mkdir$/, (rest, shell) => this.mkdir(rest, shell)],
    [TOOLS, (rest, shell, name) => this.tool(name, rest, shell)],
    [RUNNERS, (rest, shell) => this.runner(rest, shell)],
    [WITHOUT_BEARING, () => {}],
  ];

  constructor(place: Place) {
    this.place = place;
    this.takesInput = place.isSetup === true;
  }

  run(words: readonly string[], outer: Shell): void {
    const [first, ...rest] = words;
    if (first === undefined || this.depth > DEPTH_MAX || ++this.count > COMMANDS_MAX) return;
    this.depth++;
    const shell = structuredClone(outer);
    const [, variable, value = ""] = /^(\w+)=(.*)$/s.exec(first) ?? [];
    const name = basename(first)
      .replace(/^typeorm-ts-node-.*/, "typeorm")
      .replace(/(?<=.)@.*/, "");
    const handle = this.known.find(([pattern]) => pattern.test(name))?.[1];
    if (variable !== undefined) {
      setVariable(shell, variable, value);
      this.run(rest, shell);
    } else if (first === "cd") this.cd(rest[0] ?? "", outer);
    else if (first === "." || first === "source") this.source(rest[0] ?? "", outer);
    else if (handle !== undefined) handle(rest, shell, name);
    else if (!this.file(first, rest, shell)) this.unknown(words, shell);
    this.depth--;
  }

  inBackground(work: () => void): void {
    const { length } = this.found.launches;
    work();
    const last = this.found.launches.slice(length).at(-1);
    if (last !== undefined) last.isBackground = true;
  }

  exists(path: string, shell: Shell): boolean {
    return this.pathsOf(path, shell).slice(0, 1).some(existsSync);
  }

  /** An absolute path is one in the image. If it is not known how that was built, `/app/src/a.js` may be `src/a.js` or `a.js`. */
  private pathsOf(given: string, { folder }: Shell): string[] {
    // As in `node "$(dirname "$0")/cli.js"`, where the folder is not known either.
    const path = given.startsWith(`${UNKNOWN}/`) ? given.slice(UNKNOWN.length) : given;
    if (!isAbsolute(path)) return [join(folder, path)];
    const parts = path.split("/").slice(1);
    const mapped = this.place.hostPath?.(path);
    return [
      ...(mapped === undefined ? [] : [mapped]),
      ...parts.map((_, at) => join(folder, ...parts.slice(at))),
    ];
  }

  private leaveOut(words: readonly string[]): void {
    this.found.leftOut.push(words.slice(0, WORDS_SHOWN).join(" ").replaceAll(UNKNOWN, "…"));
  }

  private launchOf(located: Located, args: readonly string[], shell: Shell): FoundLaunch {
    const isKnown = (text: string): boolean => !text.includes(UNKNOWN);
    for (const [name, value] of Object.entries(shell.env))
      if (!isKnown(value) && this.place.variables?.[name] !== value) this.leaveOut([`${name}=${value}`]);
    // An option goes with its value.
    const isKept = (word: string, at: number): boolean =>
      isKnown(word) && (!word.startsWith("-") || isKnown(args[at + 1] ?? ""));
    if (!args.every(isKept)) this.leaveOut(args.filter((word, at) => !isKept(word, at)));
    const isSource = located.isBuilt && pathInBuild(located.program) === undefined;
    const isInBuild = !existsSync(shell.folder) || (isSource && pathInBuild(shell.folder) !== undefined);
    return {
      ...located,
      args: args.filter(isKept),
      env: Object.fromEntries(
        Object.entries(shell.env).filter(([name, value]) => isKnown(value) && name !== "PATH"),
      ),
      cwd: isInBuild ? (packageOf(shell.folder) ?? this.place.folder) : shell.folder,
      envFiles: shell.envFiles,
      ...(shell.stdin?.every(isKnown) === true && { stdin: shell.stdin }),
    };
  }

  private unknown(words: readonly string[], shell: Shell): void {
    const [program = "", ...args] = words;
    const { root } = workspaceOf(shell.folder);
    const isInstalled = [shell.folder, root].some((each) =>
      existsSync(join(each, "node_modules/.bin", basename(program))),
    );
    if (isInstalled && !BUILDERS.test(basename(program)))
      this.found.others.push(this.launchOf({ program: basename(program), isBuilt: false }, args, shell));
    this.leaveOut(words);
  }

  private cd(path: string, shell: Shell): void {
    // As in `cd "$(dirname "$0")"`.
    if (path.includes(UNKNOWN)) return;
    const paths = this.pathsOf(path, shell);
    shell.folder =
      paths.find(existsSync) ?? (isAbsolute(path) ? this.place.hostPath?.(path) : paths[0]) ?? shell.folder;
  }

  /** Prerequisites mostly install, check or build, so only the target's own recipe is followed. */
  private make(rest: readonly string[], shell: Shell): void {
    const targets = readMakefile(shell.folder);
    if (rest.length === 0 || !rest.every((name) => targets.has(name)))
      return this.leaveOut(["make", ...rest]);
    for (const { prerequisites, recipe } of rest.flatMap((name) => targets.get(name) ?? [])) {
      for (const name of prerequisites) this.leaveOut(["make", name]);
      for (const line of recipe) runScript(line, structuredClone(shell), this);
    }
  }

  private mkdir(rest: readonly string[], shell: Shell): void {
    const paths = optionsOf(rest, /^-m$/, true).operands.filter((each) => !each.includes(UNKNOWN));
    this.found.folders.push(...paths.map((each) => resolve(shell.folder, each)));
  }

  private source(path: string, shell: Shell): void {
    if (/env/.test(basename(path)) && !path.endsWith(".sh")) return this.envFile(path, shell);
    const file = this.pathsOf(path, shell).find(isFile);
    if (file === undefined) this.leaveOut([".", path]);
    else runScript(readUserText(file, path), shell, this);
  }

  private envFile(path: string, shell: Shell): void {
    const paths = this.pathsOf(path, shell);
    shell.envFiles.push(paths.find(isFile) ?? (paths[0] as string));
  }

  /** A script of the project, perhaps one that the image has in its `PATH`. @returns whether it was found */
  private file(path: string, args: readonly string[], shell: Shell): boolean {
    const places = path.includes("/") ? [path] : [`/usr/local/bin/${path}`, `/usr/bin/${path}`, path];
    const file = places.flatMap((each) => this.pathsOf(each, shell)).find(isFile);
    if (file === undefined || file.includes("/node_modules/")) {
      // That of the image `node`, like most, ends with `exec "$@"`.
      if (!/entrypoint/.test(path)) return false;
      if (path !== "docker-entrypoint.sh") this.leaveOut([path]);
      this.run(args, shell);
      return true;
    }
    const text = readUserText(file, path);
    if (/^#!.*\b(?:node|tsx)\b/.test(text)) this.runner([relative(shell.folder, file), ...args], shell);
    else if (/^#!.*sh\b/.test(text) || !text.startsWith("#!")) runScript(text, { ...shell, args }, this);
    else return false;
    return true;
  }

  private sh(rest: readonly string[], shell: Shell): void {
    const { all, operands } = optionsOf(rest, /^-\w*o$/);
    const [first = "", ...args] = operands;
    if (all(/^-\w*c\w*$/).length > 0) runScript(first, { ...shell, args: args.slice(1) }, this);
    else if (first.includes("wait-for") || !this.file(first, args, shell)) this.run(operands, shell);
  }

  private wrapper(rest: readonly string[], shell: Shell, name: string): void {
    if (name === "doppler" || name === "infisical") this.leaveOut([`the variables of ${name}`]);
    this.run(
      name === "dockerize" ? optionsOf(rest, /^-(?:wait|timeout|template|std)/).operands : afterDashes(rest),
      shell,
    );
  }

  private dotenv(rest: readonly string[], shell: Shell, name: string): void {
    const { all, operands } = optionsOf(
      rest[0] === "run" ? rest.slice(1) : rest,
      /^(?:-[efvcr]|--(?:file|env-file|env|environments))$/,
    );
    const cascade = all(/^-c$/)
      .flatMap((mode) => [`.env.${mode}.local`, ".env.local", `.env.${mode}`])
      .filter((each) => this.exists(each, shell));
    // The first file wins here, and the last in a machine file.
    for (const file of [
      ...cascade,
      ...all(name === "dotenv" ? /^-e$/ : /^(?:-f|--file|--env-file)$/),
    ].toReversed())
      this.envFile(file, shell);
    if (name === "env-cmd" && all(/^(?:-e|--environments)$/).length > 0)
      this.leaveOut(["the variables of .env-cmdrc"]);
    this.run([...all(name === "dotenvx" ? /^(?:-e|--env)$/ : /^-v$/), ...operands], shell);
  }

  /** With its `pre` script. @returns whether the package has it */
  private script(name: string, args: readonly string[], shell: Shell): boolean {
    const folder = packageOf(shell.folder) ?? shell.folder;
    const { scripts } = readManifest(folder);
    const text =
      scripts.get(name) ??
      (name === "start" && isFile(join(folder, "server.js")) ? "node server.js" : undefined);
    if (text === undefined) return false;
    // A copy of package.json in the build starts what is built.
    const own = {
      ...structuredClone(shell),
      folder: /^(?:dist|build|out)$/.test(relative(folder, shell.folder)) ? shell.folder : folder,
      args: [],
    };
    if (BUILD_SCRIPT.test(name) && !/watch|dev|start/.test(name)) this.leaveOut([`the script ${name}`]);
    else {
      runScript(scripts.get(`pre${name}`) ?? "", structuredClone(own), this);
      runScript(text, own, this, args);
    }
    return true;
  }

  private inPackages(filters: readonly string[], shell: Shell, work: (own: Shell) => void): void {
    const folders = selectPackages(workspaceOf(packageOf(shell.folder) ?? shell.folder), filters);
    if (folders.length === 0) this.leaveOut([`the package ${filters.join(", ")}`]);
    for (const folder of folders) {
      const run = (): void => work({ ...structuredClone(shell), folder });
      if (folders.length > 1) this.inBackground(run);
      else run();
    }
  }

  private manager(rest: readonly string[], shell: Shell, name: string): void {
    const filter = name === "npm" ? /^(?:-w|--workspace)$/ : /^(?:-F|--filter|--include|--from)$/;
    const takesValue = new RegExp(`${filter.source}|^(?:-C|--prefix|--dir|--cwd)$`);
    const filters: string[] = [];
    let [words, isEverywhere, isExec] = [rest, false, false];
    // npm takes its options also after the name of the script.
    for (let isFirst = true; ; isFirst = false) {
      const { all, operands } = optionsOf(
        words,
        takesValue,
        isFirst && name === "npm" && !/^(?:exec|x)$/.test(words[0] ?? ""),
      );
      const [verb = "", ...others] = operands;
      filters.push(...all(filter));
      for (const folder of all(/^(?:-C|--prefix|--dir|--cwd)$/)) this.cd(folder, shell);
      isEverywhere ||= all(/^(?:-r|--recursive|-ws|--workspaces)$/).length > 0 || verb === "workspaces";
      isExec ||= /^(?:exec|dlx|x)$/.test(verb);
      if (verb === "workspace") filters.push(others.shift() ?? "");
      words = /^(?:run|run-script|exec|dlx|x|workspaces?|foreach)$/.test(verb) ? others : operands;
      if (words === operands) break;
    }
    const [script = "install", ...args] = words;
    const start = (own: Shell): void => {
      if (!isExec && this.script(script, withoutDashes(args), own)) return;
      if (/^(?:install|ci|i|rebuild)$/.test(script) || (isEverywhere && !isExec)) return;
      if (name === "bun" && !isExec) this.leaveOut(["Bun: Node.js runs the program"]);
      if (name === "bun" && !isExec) this.runner(words, own);
      else if (name === "npm" && !isExec) this.leaveOut([`the script ${script}, which does not exist`]);
      else this.run(words, own);
    };
    if (filters.length > 0 || isEverywhere) this.inPackages(filters, shell, start);
    else start(shell);
  }

  private taskRunner(rest: readonly string[], shell: Shell, name: string): void {
    const { all, operands } = optionsOf(
      rest,
      /^(?:-[Fpt]|--(?:filter|scope|projects?|targets?|concurrency|ui|log-order))$/,
      true,
    );
    const words = operands.filter((each) => !/^(?:run|run-many|watch)$/.test(each));
    const isNamed = name === "nx" && words.length > 0;
    const [project = "", task = ""] =
      words.length > 1 ? words.toReversed() : (words[0]?.split(/:(.*)/) ?? []);
    const filters = isNamed
      ? [project]
      : all(/^(?:-[Fp]|--filter|--scope|--projects?)$/).flatMap((each) => each.split(","));
    for (const each of isNamed ? [task] : [...words, ...all(/^(?:-t|--targets?)$/)]) {
      const [script = "", owner] = each.split("#").toReversed();
      this.inPackages(owner === undefined ? filters : [owner], shell, (own) => this.script(script, [], own));
    }
  }

  private scriptsLike(pattern: string, shell: Shell, separator: string): string[] {
    return [...readManifest(packageOf(shell.folder) ?? shell.folder).scripts.keys()].filter((name) =>
      matches(pattern, name, separator),
    );
  }

  private concurrently(rest: readonly string[], shell: Shell): void {
    const takesValue =
      /^(?:-[ncpsmlt]|--(?:names|name-separator|prefix(?:-colors|-length)?|success|max-processes|restart-(?:tries|after)|hide|timestamp-format|kill-signal|default-input-target))$/;
    for (const command of optionsOf(rest, takesValue, true).operands) {
      const [, pattern, args = ""] = /^(?:npm|yarn|pnpm|bun|node):(\S+)(.*)$/.exec(command) ?? [];
      const lines =
        pattern === undefined
          ? [command]
          : this.scriptsLike(pattern, shell, "").map((name) => `npm run ${name}${args}`);
      for (const line of lines) this.inBackground(() => runScript(line, structuredClone(shell), this));
    }
  }

  private runAll(rest: readonly string[], shell: Shell, startsParallel: boolean): void {
    let isParallel = startsParallel;
    for (const word of rest) {
      if (/^(?:-[a-z]*p[a-z]*|--parallel)$/.test(word)) isParallel = true;
      else if (/^(?:-[a-z]*s[a-z]*|--sequential|--serial)$/.test(word)) isParallel = false;
      const [pattern = "", ...args] = wordsOf(word) ?? [];
      for (const name of this.scriptsLike(pattern, shell, ":")) {
        const run = (): void => void this.script(name, withoutDashes(args), shell);
        if (isParallel) this.inBackground(run);
        else run();
      }
    }
  }

  private pm2(rest: readonly string[], shell: Shell): void {
    const takesValue =
      /^(?:-[ineol]|--(?:instances|name|env|only|node-args|interpreter|max-memory-restart|log|output|error|cwd))$/;
    const passed = afterDashes(rest);
    const { all, operands } = optionsOf(
      rest.includes("--") ? rest.slice(0, rest.indexOf("--")) : rest,
      takesValue,
      true,
    );
    const file = operands.find((each) => !/^(?:start|restart|reload|startOr\w+)$/.test(each)) ?? "logs";
    if (/^(?:logs|save|list|monit)$/.test(file)) return;
    const config = isPm2File(file) ? this.pathsOf(file, shell).find(isFile) : undefined;
    const only = all(/^--only$/).flatMap((each) => each.split(","));
    const apps =
      config === undefined
        ? [
            {
              script: file,
              args: passed,
              name: all(/^(?:-n|--name)$/)[0],
              node_args: all(/^--node-args$/)[0],
            },
          ]
        : readPm2(config).filter(({ name }) => only.length === 0 || only.includes(textOf(name)));
    for (const app of apps.map(fieldsOf)) {
      const own = {
        ...structuredClone(shell),
        folder: config === undefined ? shell.folder : dirname(config),
      };
      const words = (value: unknown): string[] =>
        Array.isArray(value) ? value.map(String) : (wordsOf(textOf(value)) ?? []);
      if (typeof app["cwd"] === "string") this.cd(app["cwd"], own);
      for (const [name, value] of Object.entries({
        ...fieldsOf(app["env"]),
        ...fieldsOf(app[`env_${all(/^--env$/)[0]}`]),
      }))
        setVariable(own, name, String(value));
      const [script = "", ...args] = [...words(app["script"]), ...words(app["args"])];
      const { length } = this.found.launches;
      this.inBackground(() =>
        /[./]/.test(script) && !script.endsWith(".sh")
          ? this.runner([...words(app["node_args"]), script, ...args], own)
          : this.run([script, ...args], own),
      );
      // "max", 0 and -1 depend on the number of CPUs.
      const instances = Number(all(/^(?:-i|--instances)$/)[0] ?? app["instances"] ?? 1);
      const started = this.found.launches.slice(length).at(-1);
      if (started !== undefined)
        Object.assign(
          started,
          { count: instances >= 1 ? instances : 2 },
          typeof app["name"] === "string" && { name: app["name"] },
        );
    }
  }

  private nodemon(rest: readonly string[], shell: Shell): void {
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
    const { length } = this.found.launches;
    runScript(exec, structuredClone(shell), this, [...passed, ...operands]);
    if (this.found.launches.length === length && operands.length === 0)
      runScript(exec, shell, this, [...passed, "."]);
  }

  private nest(rest: readonly string[], shell: Shell): void {
    const { all, operands } = optionsOf(
      rest,
      /^(?:-[cpbe]|--(?:entryFile|sourceRoot|config|path|builder|exec|env-file))$/,
      true,
    );
    if (operands[0] !== "start") return this.leaveOut(["nest", ...rest]);
    const config = readJson(join(shell.folder, all(/^(?:-c|--config)$/)[0] ?? "nest-cli.json"));
    const { sourceRoot, entryFile } = {
      ...config,
      ...fieldsOf(fieldsOf(config["projects"])[operands[1] ?? ""]),
    };
    for (const file of all(/^--env-file$/)) this.envFile(file, shell);
    this.runner(
      [join(textOf(sourceRoot) || "src", all(/^--entryFile$/)[0] ?? (textOf(entryFile) || "main"))],
      shell,
    );
  }

  /** Without watching, and with sources in place of what is built from them. */
  private tool(program: string, rest: readonly string[], shell: Shell): void {
    const args = rest
      .filter((each) => each !== "-w" && each !== "--watch")
      .map((each) => {
        const found = each.includes("/")
          ? locate(join(shell.folder, each), this.place.prefersBuild)
          : undefined;
        return found?.isBuilt === true ? relative(shell.folder, found.program) : each;
      });
    this.found.launches.push(this.launchOf({ program, isBuilt: false }, args, shell));
  }

  private runner(rest: readonly string[], shell: Shell): void {
    const at = rest.findIndex((each) => !each.startsWith("-"));
    const { all, given, operands } = optionsOf(
      /^(?:watch|start|run)$/.test(rest[at] ?? "") && at + 1 < rest.length && rest[at - 1] !== "--run"
        ? rest.toSpliced(at, 1)
        : rest,
      RUNNER_VALUES,
    );
    const [script] = all(/^--run$/);
    if (script !== undefined) return void this.script(script, operands, shell);
    const [file, ...args] = operands;
    if (file === undefined) return all(/^-[ep]$/).length > 0 ? this.leaveOut(["node -e"]) : undefined;
    for (const path of all(/^--env-file$/)) this.envFile(path, shell);
    for (const path of all(/^--env-file-if-exists$/)) if (this.exists(path, shell)) this.envFile(path, shell);
    for (const path of [
      ...args.flatMap((each) => /^dotenv_config_path=(.*)/.exec(each)?.[1] ?? []),
      shell.env["DOTENV_CONFIG_PATH"] ?? [],
    ].flat())
      this.envFile(path, shell);
    const options = given.flatMap(([name, value = ""]) => {
      if (/^(?:-r|--require|--import|--(?:experimental-)?loader)$/.test(name))
        return COMPILERS.test(value) ? [] : [name, this.preload(value, shell)];
      if (name === "-C" || name === "--conditions") return [name, value];
      const option = value === "" ? name : `${name}=${value}`;
      if (OF_NODE.test(name) && !isAccepted(option)) this.leaveOut(["node", option]);
      return [];
    });
    if (options.length > 0)
      setVariable(shell, "NODE_OPTIONS", [shell.variables["NODE_OPTIONS"] ?? [], options].flat().join(" "));
    const tool =
      /node_modules\/(?:\.bin\/)?(?:@(?=nestjs\/cli|mikro-orm\/cli))?([^/]+)/
        .exec(file)?.[1]
        ?.replace("nestjs", "nest") ?? "";
    if (this.known.some(([pattern]) => pattern.test(tool)) || BUILDERS.test(tool))
      return this.run([tool, ...args], shell);
    // AdonisJS starts this file as a process of its own.
    if (/^ace(?:\.js)?$/.test(file) && args[0] === "serve") return this.runner(["bin/server.js"], shell);
    if (/^ace(?:\.js)?$/.test(file) && args[0] === "build") return this.leaveOut(["node ace build"]);
    const paths = this.pathsOf(file, shell).map((path) =>
      isFile(join(path, "package.json")) ? join(path, readManifest(path).main || "index") : path,
    );
    const found = paths.map((path) => locate(path, this.place.prefersBuild)).find(Boolean);
    if (found !== undefined) return void this.found.launches.push(this.launchOf(found, args, shell));
    const output = paths.find((path) => pathInBuild(path) !== undefined);
    if (output !== undefined) this.found.unbuilt.push(output);
    this.leaveOut([`${file}, which does not exist`]);
  }

  /** As `--require` takes it. */
  private preload(module: string, shell: Shell): string {
    const found = /^[./]/.test(module)
      ? this.pathsOf(module, shell)
          .map((path) => locate(path, this.place.prefersBuild))
          .find(Boolean)
      : undefined;
    return found === undefined ? module : `./${relative(shell.folder, found.program)}`;
  }
}

export function follow(command: Command, place: Place): Started {
  const follower = new Follower(place);
  const shell: Shell = {
    folder: place.folder,
    variables: { ...place.variables },
    env: {},
    envFiles: [],
    args: [],
  };
  if (typeof command === "string") runScript(command, shell, follower);
  else follower.run(command, shell);
  return follower.found;
}

export const launchesOf = (command: Command, folder: string): FoundLaunch[] =>
  follow(command, { folder }).launches;

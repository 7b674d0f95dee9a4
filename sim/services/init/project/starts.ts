/**
 * Chooses the programs to simulate: those that Compose builds, or else those that the project's start command
 * runs.
 */
import { isDeepStrictEqual } from "node:util";
import { ProgramError } from "../../nodejs/program/program-error.ts";
import { ownSources } from "../../nodejs/program/sources.ts";
import { sortedBy } from "../../workloads/ranking.ts";
import { freeName, InitError, isFile, pathFrom, textAt, type Variables } from "../draft.ts";
import { type Answers, BlockedError } from "../questions.ts";
import { type Command, follow } from "./commands.ts";
import type { ComposeService } from "./compose.ts";
import { commandOf, type Container, containerOf, kindOf, shortName, startedIn } from "./container.ts";
import type { FoundLaunch, CommandContext, Started } from "./follower.ts";
import { packageOf } from "./locate.ts";
import { readMakefile } from "./makefile.ts";
import { readManifest } from "./manifest.ts";
import { buildQuestion } from "./preparations.ts";
import { packagesBelow, selectPackages } from "./workspace.ts";
import { basename, dirname, join, relative } from "../../nodejs/host/paths.ts";

/** One of the project's programs, before it has been given a machine name and variables. */
export interface Start {
  /** The folder of the program's package. */
  readonly folder: string;
  readonly launch: FoundLaunch;
  /** The programs that must finish before this one starts. */
  readonly steps: readonly FoundLaunch[];
  readonly container: Container;
  /** Everything that the program's start command launches, which may include other programs. */
  readonly started: Started;
  count: number;
  /** Other Compose services that run the same program, and so get no machines of their own. */
  readonly repeats: ComposeService[];
}

export interface StartSearch {
  readonly root: string;
  readonly answers: Answers;
  /** Whether to run existing build output instead of its sources. */
  readonly prefersBuild: boolean;
  /** Returns the environment variables that a shell would see in the given folder of a container. */
  readonly variablesIn: (folder: string, container: Container) => Variables;
  readonly notes: Set<string>;
}

const START_SCRIPTS = ["start", "start:prod", "serve", "dev", "start:dev"];
const START_TARGETS = ["start", "run", "serve", "dev"];
const PM2_FILES = [
  "ecosystem.config.js",
  "ecosystem.config.cjs",
  "ecosystem.json",
  "pm2.config.js",
  "pm2.config.cjs",
  "pm2.json",
];
const USUAL_FILES = ["server", "src/server", "src/main", ".", "src/index", "app", "src/app"];
const FRONT_ENDS = /^(?:react-dom|react-native|vue|svelte|astro|@angular\/core|@docusaurus\/core)$/;
const SERVERS =
  /^(?:express|fastify|koa|hono|restify|polka|h3|graphql-yoga|@hapi\/hapi|@(?:nestjs|adonisjs|vendure|feathersjs)\/core|@apollo\/server)$/;
const WORKER = /worker|consumer|cron|jobs?\b|queue|scheduler/;
/** Matches service names such as `api-dev`, which are just another way to run the same service. */
const MODE = /(?:^|[-_])(?:dev|development|prod|production|debug|local|staging)$/;

const hasServer = (folder: string): boolean =>
  readManifest(folder).dependencies.some((each) => SERVERS.test(each));
const isFrontEnd = (folder: string): boolean =>
  readManifest(folder).dependencies.some((each) => FRONT_ENDS.test(each)) && !hasServer(folder);
const isSame = (a: FoundLaunch, b: FoundLaunch): boolean =>
  a.program === b.program && a.args.join() === b.args.join();

/** Whether the program's own code appears to listen on a port. */
function listens({ launch: { program } }: Start): boolean {
  try {
    return (
      !isFile(program) ||
      ownSources(program).some(({ text }) =>
        /\.listen\(|\bserve\(|\bbootstrap\(config|[hH]ttpServer\(/.test(text),
      )
    );
  } catch (error) {
    if (error instanceof ProgramError) return true;
    throw error;
  }
}

export function placeIn(
  { prefersBuild, variablesIn }: StartSearch,
  container: Container,
  folder: string,
): CommandContext {
  return { folder, variables: variablesIn(folder, container), prefersBuild };
}

/**
 * Returns the long-running programs, each with the steps that precede it. Programs that listen on a port come
 * first.
 */
function startsOf({ root }: StartSearch, container: Container, started: Started): Start[] {
  const launches = started.launches.length > 0 ? started.launches : started.others.slice(-1);
  const all: Start[] = [];
  let steps: FoundLaunch[] = [];
  for (const launch of launches) {
    if (launch.isBackground !== true && launch !== launches.at(-1)) steps.push(launch);
    else {
      const isOwn = isFile(launch.program) && !launch.program.includes("/node_modules/");
      const found = packageOf(isOwn ? dirname(launch.program) : launch.cwd);
      const folder =
        found === undefined || (`${root}/`.startsWith(`${found}/`) && found !== root && launch.cwd === root)
          ? root
          : found;
      all.push({
        folder,
        launch,
        steps,
        container,
        started,
        repeats: [],
        count: (launch.count ?? 1) * (container.service?.replicas ?? 1),
      });
      steps = [];
    }
  }
  const isLeftOut = ({ folder, launch }: Start): boolean =>
    (folder !== root && isFrontEnd(folder)) || (all.length > 1 && launch.program === "next");
  for (const { folder } of all.filter(isLeftOut))
    started.leftOut.push(`the front end in ${pathFrom(root, folder)}`);
  const kept = all.filter((each) => !isLeftOut(each));
  const isWorker = ({ launch }: Start): boolean => WORKER.test(launch.name ?? relative(root, launch.program));
  return kept.length > 1 ? sortedBy(kept, (start) => [!listens(start), isWorker(start)]) : kept;
}

/**
 * Combines a Procfile into one shell script: the `release` command first, then all other processes in
 * parallel.
 */
function procfileCommand(folder: string): string[] {
  const lines = [...(textAt(join(folder, "Procfile")) ?? "").matchAll(/^([\w-]+):[ \t]*(.+)$/gm)];
  const commands = (isRelease: boolean): string[] =>
    lines.filter(([, type]) => (type === "release") === isRelease).map(([, , command]) => `(${command}\n)`);
  return lines.length === 0 ? [] : [[...commands(true), commands(false).join(" & ")].join("\n")];
}

/**
 * Finds the programs that the container's command, or else a package script, starts. Missing build outputs go
 * into `unbuilt`.
 */
function startsIn(
  search: StartSearch,
  container: Container,
  unbuilt: string[],
  takesUsualFiles = true,
): Start[] {
  const { root, notes } = search;
  const own = startedIn(container, (folder) => placeIn(search, container, folder));
  const [first] = container.folders;
  const isOtherRuntime = /^(?:nginx|caddy|httpd|python|golang)/.test(shortName(container.image.base));
  const runsNoNode = own?.launches.length === 0 && container.service !== undefined && isOtherRuntime;
  if (first === undefined || runsNoNode) return [];
  const folder = packageOf(first) ?? first;
  const place = placeIn(search, container, folder);
  const { scripts } = readManifest(folder);
  const others = [
    ...procfileCommand(folder),
    ...START_SCRIPTS.filter((name) => scripts.has(name)).map((name) => `npm run ${name}`),
    ...START_TARGETS.filter((name) => readMakefile(folder).has(name)).map((name) => `make ${name}`),
    ...PM2_FILES.filter((name) => isFile(join(folder, name))).map((name) => `pm2 start ${name}`),
  ];
  const ways = [
    ...(own === undefined || commandOf(container).length === 0
      ? []
      : [{ command: commandOf(container) as Command, started: own }]),
    ...others.map((command) => ({ command, started: follow(command, place) })),
  ];
  unbuilt.push(...ways.flatMap(({ started }) => started.unbuilt));
  const way =
    ways.find(({ started }) => started.launches.length > 0) ??
    ways.find(({ started }) => started.others.length > 0);
  if (way === undefined) {
    const usual =
      takesUsualFiles && unbuilt.length === 0
        ? USUAL_FILES.map((file) => follow(["node", file], place)).find(({ launches }) => launches.length > 0)
        : undefined;
    return usual === undefined ? [] : startsOf(search, container, usual);
  }
  const textOf = ({ command }: typeof way): string =>
    [command]
      .flat()
      .join(" ")
      .replace(/^sh -c /, "")
      .replaceAll(/\s+/g, " ");
  const starts = startsOf(search, container, way.started);
  if (way !== ways[0] && starts.length > 0)
    notes.add(
      `"${textOf(way)}" is used as the start command in ${pathFrom(root, folder)}, since "${textOf(ways[0] as typeof way)}" leads to no program: ${ways[0]?.started.leftOut.join(", ") || "it starts none"}`,
    );
  // If another script runs the same source without a build, borrow its variables, since they suit the unbuilt
  // code.
  const sources = ways.flatMap(({ started }) => started.launches.filter(({ isBuilt }) => !isBuilt));
  return starts.map((start) => {
    const twin = start.launch.isBuilt ? sources.find((each) => isSame(each, start.launch)) : undefined;
    if (twin === undefined) return start;
    const { NODE_ENV: _, ...env } = start.launch.env;
    return {
      ...start,
      launch: {
        ...start.launch,
        env: { ...twin.env, ...env },
        envFiles: [...twin.envFiles.filter(isFile), ...start.launch.envFiles],
      },
    };
  });
}

/**
 * Counts a repeated program as a replica, unless it is for another mode (dev, prod) or has different
 * variables.
 */
function withoutRepeats({ notes }: StartSearch, starts: readonly Start[]): Start[] {
  const kept: Start[] = [];
  for (const start of starts) {
    const { service } = start.container;
    const same = kept.find((each) => isSame(each.launch, start.launch) && each.container !== start.container);
    const other = same?.container.service;
    if (same === undefined || service === undefined || other === undefined) kept.push(start);
    else if (
      MODE.test(service.name) ||
      MODE.test(other.name) ||
      service.build?.target !== other.build?.target
    ) {
      same.repeats.push(service);
      notes.add(`${service.name} is left out: it is another way to run ${other.name}`);
    } else if (
      !isDeepStrictEqual([service.environment, service.envFiles], [other.environment, other.envFiles])
    )
      kept.push(start);
    else {
      same.repeats.push(service);
      same.count += start.count;
      notes.add(`${service.name} is the same as ${other.name}, and is counted among its replicas`);
    }
  }
  return kept;
}

function askForPackage(root: string, problem: string, folders: readonly string[]): never {
  throw new BlockedError({
    problem,
    ways: ["package"],
    choices: [...new Set(folders)].map((each) => relative(root, each)),
  });
}

function chosenPackage({ root, answers }: StartSearch): string | undefined {
  if (answers.package === undefined) return undefined;
  const workspace = packagesBelow(root);
  const [folder = join(root, answers.package), ...others] = selectPackages(workspace, [answers.package]);
  if (others.length > 0 || !isFile(join(folder, "package.json")))
    askForPackage(root, `"${answers.package}" is not the name or the folder of one package`, [
      ...workspace.packages.values(),
    ]);
  return folder;
}

/**
 * For a project without Compose, returns the programs that the root package starts, or else those of its only
 * server package.
 */
function startsOfRoot(search: StartSearch, chosen: string | undefined, unbuilt: string[]): Start[] {
  const { root, notes } = search;
  const packages = [...packagesBelow(root).packages.values()];
  const own = startsIn(search, containerOf(root), unbuilt, packages.length === 0 || hasServer(root));
  const serving = new Set(
    own.filter((each) => own.length === 1 || listens(each)).map(({ folder }) => folder),
  );
  if (chosen === undefined && serving.size > 1)
    askForPackage(root, "several packages serve requests: clients can call one of them", [...serving]);
  if (chosen === undefined ? own.length > 0 : own.some(({ folder }) => folder === chosen)) return own;
  if (chosen !== undefined) return startsIn(search, containerOf(chosen), unbuilt);
  const startable = packages
    .filter((each) => !isFrontEnd(each))
    .map((folder) => ({ folder, own: [] as string[] }))
    .map((each) => ({
      ...each,
      starts: startsIn({ ...search, notes: new Set() }, containerOf(each.folder), each.own, false),
    }))
    .filter((each) => each.starts.length + each.own.length > 0);
  const servers = startable.filter(({ folder, starts }) => hasServer(folder) || starts.some(listens));
  const [only, ...others] = (servers.length > 0 ? servers : startable).map(({ folder }) => folder);
  if (only === undefined) return startsIn(search, containerOf(root), unbuilt);
  if (others.length > 0) askForPackage(root, "several packages could be the service", [only, ...others]);
  const rest = startable.filter(({ folder }) => folder !== only).map(({ folder }) => relative(root, folder));
  if (rest.length > 0)
    notes.add(
      `these packages are left out, since no command in the project root starts them with ${relative(root, only)}: ${rest.join(", ")}`,
    );
  return startsIn(search, containerOf(only), unbuilt);
}

/**
 * Returns the folder in which `npm start` would run the program. A program from outside the project runs in
 * its own folder.
 */
function startFolder(path: string, root: string): string {
  if (/^\.\.|\bnode_modules\b/.test(relative(root, path))) return dirname(path);
  const folder = packageOf(dirname(path)) ?? root;
  return relative(root, folder).startsWith("..") ? root : folder;
}

/** Substitutes the program that the user named for the one that its package normally starts. */
function namedStart(
  search: StartSearch,
  entry: string,
  found: readonly Start[],
  containers: readonly Container[],
): Start[] {
  const folder = startFolder(entry, search.root);
  const all = found.some((each) => each.folder === folder)
    ? found
    : [...startsIn({ ...search, notes: new Set() }, containerOf(folder), []), ...found];
  const exact = all.find(({ launch }) => launch.program === entry);
  if (exact !== undefined) return [exact, ...all.filter((each) => each !== exact)];
  const usual = all.find((each) => each.folder === folder);
  const container =
    usual?.container ?? containers.find(({ folders }) => folders.includes(folder)) ?? containerOf(folder);
  const launch = { program: entry, args: [], env: {}, cwd: folder, envFiles: [], isBuilt: false };
  const started = { launches: [launch], others: [], leftOut: [], unbuilt: [], folders: [] };
  return [
    { folder, launch, steps: [], container, started, repeats: [], count: usual?.count ?? 1 },
    ...found.filter((each) => each !== usual),
  ];
}

/**
 * @param entry the absolute path of the program that clients call. If omitted, it is detected
 * @returns the programs, starting with the one that clients call
 * @throws InitError, BlockedError
 */
export function findStarts(
  search: StartSearch,
  services: readonly ComposeService[],
  entry: string | undefined,
): [Start, ...Start[]] {
  const { root } = search;
  const unbuilt: string[] = [];
  const containers = services
    .filter((each) => kindOf(each) === undefined)
    .map((each) => containerOf(root, each));
  const rank = ({ container: { service } }: Start): number =>
    (service?.ports.length === 0 ? 1 : 0) + (WORKER.test(service?.name ?? "") ? 2 : 0);
  const built = containers
    .flatMap((each) => startsIn(search, each, unbuilt))
    .toSorted((a, b) => rank(a) - rank(b));
  const chosen = chosenPackage(search);
  const isEnough =
    built.length > 0 && (chosen === undefined || built.some(({ folder }) => folder === chosen));
  let all = built;
  if (entry !== undefined) all = namedStart(search, entry, built, containers);
  else if (!isEnough) all = [...startsOfRoot(search, chosen, unbuilt), ...built];
  const preferred = entry === undefined ? (chosen ?? root) : undefined;
  const isPreferred = ({ folder }: Start): boolean =>
    folder === preferred &&
    (chosen !== undefined || all.some((each) => relative(root, each.folder).startsWith("..")));
  const preferredFirst = sortedBy(all, (each) => [!isPreferred(each)]);
  const [first, ...others] = withoutRepeats(search, preferredFirst);
  if (first === undefined && unbuilt[0] !== undefined)
    throw new BlockedError(buildQuestion(root, unbuilt[0]));
  if (first === undefined)
    throw new InitError(
      `found no Node.js service in ${root}: no Compose file, Dockerfile or "start" script leads to one. Name its file, as in "cache-sim init service ./src/server.ts", or see cache-sim init --help`,
    );
  const script = [...readManifest(first.folder).scripts.keys()].find(
    (name) => others.length === 0 && /^(?:start:|dev:)?workers?(?::start|:dev)?$/.test(name),
  );
  if (script === undefined) return [first, ...others];
  const started = follow(["npm", "run", script], placeIn(search, first.container, first.folder));
  const [worker] = startsOf(search, first.container, started);
  if (worker === undefined) return [first];
  return [first, { ...worker, steps: [], count: 1, launch: { ...worker.launch, name: "worker" } }];
}

/** Matches names that are too generic to identify a program. */
const NAMELESS = /^(?:index|main|server|app|start|bin|www|src|service)$/;

/**
 * Returns candidate machine names, best first: from the program's file, its package, and then its folders.
 */
export function namesOf(
  { launch: { program }, folder }: { readonly launch: { readonly program: string }; readonly folder: string },
  root: string,
): string[] {
  const own = isFile(program) ? basename(program).replace(/\.[cm]?[jt]sx?$/, "") : "";
  return [own, readManifest(folder).name, basename(dirname(program)), basename(root)]
    .map((name) => freeName(name.replaceAll(".", "-").slice(0, 40), []))
    .filter((name) => !NAMELESS.test(name));
}

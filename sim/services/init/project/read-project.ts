/**
 * Builds the first draft from Compose, the Dockerfile, `package.json` and env files, and notes anything that
 * it skips.
 */
import { existsSync } from "node:fs";
import { memoized } from "../../../engine/kernel/collections.ts";
import { filterFields, mapFields } from "../../workloads/openapi/json.ts";
import { addBackend, connectVariables } from "../addresses.ts";
import { type App, type Draft, freeName, isFile, pathFrom, variablesOf } from "../draft.ts";
import { isDatabase, isServer } from "../kinds.ts";
import { type Answers, BlockedError, type Question } from "../questions.ts";
import { TOOLS } from "./commands.ts";
import type { ComposeService } from "./compose.ts";
import { containerOf, diskOf, imageVariables, kindOf, startedIn } from "./container.ts";
import { envFilesOf } from "./env-files.ts";
import type { FoundLaunch } from "./follower.ts";
import { pathInBuild } from "./locate.ts";
import { hasSql } from "./migrations.ts";
import { needsCompiler, preparationsOf } from "./preparations.ts";
import { notesOnSchemas } from "./prisma.ts";
import { applyServerFlags } from "./server-flags.ts";
import { readServices } from "./services.ts";
import { UNKNOWN } from "./shell.ts";
import { findStarts, namesOf, placeIn, type StartSearch, type Start } from "./starts.ts";
import { basename, dirname, join, relative } from "../../nodejs/host/paths.ts";

/** The replica limit. More replicas would reveal no new races, and each one slows the runs down. */
const COUNT_MAX = 5;

interface Project {
  readonly draft: Draft;
  /** The default name for the project's machine file. */
  readonly file: string;
  readonly read: string[];
}

/**
 * @param entry the absolute path of the program that clients call. If omitted, it is detected
 * @throws InitError, BlockedError, UnreadableError
 */
export function readProject(root: string, entry?: string, answers: Answers = {}): Project {
  const prefersBuild = /build|tsc|compile/.test(answers.build ?? "");
  const project = readWith(root, entry, answers, prefersBuild);
  const { apps, questions = [] } = project.draft;
  if (!questions.some(needsCompiler) || entry !== undefined) return project;
  const built = readWith(root, entry, answers, true);
  if (built.draft.apps.some(({ launch }, at) => launch.program !== apps[at]?.launch.program)) return built;
  throw new BlockedError(questions.find(needsCompiler) as Question);
}

function readWith(root: string, entry: string | undefined, answers: Answers, prefersBuild: boolean): Project {
  const notes = new Set<string>();
  const { files, hosts, lasting, jobs } = readServices(root, answers, notes);
  const known = new Map<string, ReturnType<typeof envFilesOf>>();
  const variablesIn: StartSearch["variablesIn"] = (folder, { image, service }) => {
    const named = service?.envFiles ?? [];
    const { fromFiles, secrets } = memoized(known, [folder, ...named].join("\n"), () =>
      envFilesOf(root, existsSync(folder) ? folder : root, named, hosts),
    );
    const values = mapFields(fromFiles, (value, name) =>
      name in secrets && value !== "" ? UNKNOWN : String(value),
    );
    return { ...image.env, ...values, ...service?.environment };
  };
  const search = { root, answers, prefersBuild, variablesIn, notes, questions: [] as Question[] };
  const starts = findStarts(search, lasting, entry);
  const [name = "service"] = namesOf(starts[0], root);
  const apps: App[] = [];
  for (const start of starts) {
    const isFirstOfService = starts.find(({ container }) => container === start.container) === start;
    const own = namesOf(start, root);
    const wanted =
      (isFirstOfService ? start.container.service?.name : undefined) ??
      start.launch.name ??
      own.find((each) => !apps.some((app) => app.name === each)) ??
      name;
    apps.push(appOf(search, start, freeName(wanted, apps), hosts, isFirstOfService));
  }
  const draft: Draft = {
    root,
    apps: apps as Draft["apps"],
    backends: [],
    notes,
    questions: [...preparationsOf(root, apps), ...search.questions],
  };
  const needed = new Set(starts.flatMap(({ container }) => Object.keys(container.service?.dependsOn ?? {})));
  const programs = new Set(starts.flatMap(({ container, repeats }) => [container.service, ...repeats]));
  for (const service of lasting)
    if (!programs.has(service)) addService(draft, service, needed.has(service.name));
  connectVariables(draft);
  addSteps(draft, search, starts, jobs);
  noteSharing(draft, starts);
  for (const note of notesOnSchemas(draft)) notes.add(note);
  const read = [
    ...files,
    ...starts.flatMap(({ folder, container }) => [container.dockerfile, join(folder, "package.json")]),
    ...apps.flatMap(({ envFiles }) => envFiles),
  ];
  return {
    draft,
    file: `${name}.sim.ts`,
    read: [...new Set(read)].filter(isFile).map((file) => relative(root, file)),
  };
}

function noteLeftOut(notes: Set<string>, owner: string, items: readonly string[]): void {
  if (items.length > 0) notes.add(`left out of ${owner}: ${[...new Set(items)].join("; ")}`);
}

/**
 * Describes one program with its variables and folders. `isFirst` is true for the first program in its
 * container.
 */
function appOf(
  { root, notes, questions }: StartSearch & { readonly questions: Question[] },
  start: Start,
  name: string,
  hosts: readonly string[],
  isFirst: boolean,
): App {
  const { folder, launch, steps, container, started, count } = start;
  const { service } = container;
  // Compose's env files come last so that they win: a command that loads a file does not override variables
  // already set.
  const named = [...[...steps, launch].flatMap(({ envFiles }) => envFiles), ...(service?.envFiles ?? [])];
  const files = envFilesOf(root, folder, named, hosts);
  const { NODE_ENV, ...inline } = launch.env;
  // Let env files override these defaults: the files assume one NODE_ENV, and another may require TLS or hide
  // the API docs.
  const defaults = { ...imageVariables(container), ...(NODE_ENV !== undefined && { NODE_ENV }) };
  const disk = diskOf(container, launch.cwd, {
    ...filterFields(defaults, (_, key) => !(key in files.fromFiles)),
    ...filterFields(files.fromFiles, (value, key) => !(key in files.secrets) && /^(?:file:)?\//.test(value)),
    ...service?.environment,
    ...inline,
  });
  const env = filterFields(disk.env, (value, key) => key in files.secrets || files.fromFiles[key] !== value);
  const absent = named.filter(
    (file) =>
      !isFile(file) &&
      !(basename(file) === ".env" && files.envFiles.some((each) => dirname(each) === dirname(file))),
  );
  const isCommand = (text: string): boolean => !isFile(launch.program) && text.startsWith(launch.program);
  noteLeftOut(notes, name, [
    ...(isFirst
      ? [...started.leftOut.filter((each) => !isCommand(each)), ...(service?.unread ?? []), ...disk.leftOut]
      : []),
    ...absent.map((file) => `${relative(root, file)}, which does not exist`),
    ...(count > COUNT_MAX ? [`${count - COUNT_MAX} of its ${count} replicas`] : []),
  ]);
  for (const pair of isFirst ? disk.renamed : []) {
    const [source, target] = pair.map((path) => relative(root, path));
    const problem = `${name} lacks ${target}, which its container has as a copy of ${source}`;
    notes.add(problem);
    if (/^[\w./@-]+$/.test(`${source}${target}`))
      questions.push({ problem, ways: ["build", "env"], choices: [`cp ${source} ${target}`] });
  }
  if (
    launch.isBuilt &&
    !relative(folder, launch.program).startsWith("lib/") &&
    pathInBuild(launch.program) !== undefined
  )
    notes.add(
      `${name} runs the output of a build, ${relative(root, launch.program)}: build again after each change`,
    );

  return {
    name,
    folder,
    launch,
    ...files,
    env,
    forward: {},
    expose: false,
    aliases: isFirst ? [service, ...start.repeats].flatMap((each) => each?.aliases ?? []) : [],
    healthPath: service?.healthPath,
    count: Math.min(count, COUNT_MAX),
    folders: [...new Set([...disk.folders, ...started.folders])],
    restart: restartOf(service?.restart ?? ""),
  };
}

function restartOf(policy: string): App["restart"] {
  if (policy === "no" || policy === "none") return "no";
  return policy.startsWith("on-failure") ? "on-failure" : undefined;
}

/**
 * Moves migrations and seeds into the database's setup, where they run once. Other steps run on their
 * program's machine.
 */
function addSteps(
  draft: Draft,
  search: StartSearch,
  starts: readonly [Start, ...Start[]],
  jobs: readonly ComposeService[],
): void {
  const { root, apps, backends, notes } = draft;
  const database = backends.find(({ kind }) => isDatabase(kind));
  const textOf = ({ program, args }: FoundLaunch): string =>
    [isFile(program) ? relative(root, program) : program, ...args].join(" ");
  const isSeed = (launch: FoundLaunch): boolean => /seed/i.test(textOf(launch));
  const setup: FoundLaunch[] = [];
  let hasMigration = false;
  for (const job of jobs) {
    const container = containerOf(root, job);
    const started =
      kindOf(job) === undefined
        ? startedIn(container, (folder) => placeIn(search, container, folder))
        : undefined;
    const launches = (started?.launches ?? []).map((each) => ({
      ...each,
      env: { ...job.environment, ...each.env },
    }));
    if (launches.length === 0)
      notes.add(
        `the job ${job.name} is left out: ${started?.leftOut.length ? started.leftOut.join("; ") : "it runs no program of the project"}`,
      );
    else noteLeftOut(notes, `the job ${job.name}`, started?.leftOut ?? []);
    if (database === undefined) apps[0].before = [...(apps[0].before ?? []), ...launches];
    else setup.push(...launches);
    hasMigration ||= launches.length > 0 && !job.name.includes("seed");
  }
  for (const [at, { steps }] of starts.entries()) {
    const app = apps[at] as App;
    const moved = steps.filter(
      (each) =>
        database !== undefined &&
        (TOOLS.test(each.program) || /migrat|seed|schema|\bdb\b|database/i.test(textOf(each))),
    );
    app.before = [...(app.before ?? []), ...steps.filter((each) => !moved.includes(each))];
    setup.push(...moved.filter((each) => !setup.some((other) => textOf(other) === textOf(each))));
    hasMigration ||= !moved.every(isSeed);
    if (moved.length > 0)
      notes.add(
        `${moved.map(textOf).join(" and ")} runs once, in the setup of ${database?.name}. To run it at each start of ${app.name}, add it to "before"`,
      );
  }
  if (database === undefined || setup.length === 0) return;
  if (hasMigration) database.migrations.unshift(setup);
  // Keep the seed scripts that `init` found, for their accounts, unless Compose or the start command handles
  // seeding.
  if (!hasMigration) database.seeds = setup;
  else if (jobs.length > 0 || setup.some(isSeed)) database.seeds = [];
}

/**
 * Warns about programs that share a disk or localhost in the project, since each simulated machine has its
 * own.
 */
function noteSharing({ root, apps, notes }: Draft, starts: readonly Start[]): void {
  const machinesOf = (isAmong: (start: Start) => boolean): App[] =>
    apps.filter((_, at) => isAmong(starts[at] as Start));
  const names = (some: readonly App[]): string =>
    some.map(({ name, count = 1 }) => (count > 1 ? `the ${count} machines of ${name}` : name)).join(" and ");
  for (const { started, container } of starts) {
    const together = machinesOf((each) => each.started === started);
    if (together.length > 1 || started.launches.some(({ count = 1 }) => count > 1))
      notes.add(`${names(together)} share a disk and localhost in the project, but not in the simulator`);
    const volumes = (start: Pick<Start, "container">): string[] => [
      ...(start.container.service?.volumes ?? [])
        .filter(({ target }) => !/node_modules|\.sock$|^\/etc\//.test(target))
        .map(({ name }) => name),
      ...(start.container.service?.mounts ?? [])
        .filter(({ source }) => !existsSync(source))
        .map(({ source }) => pathFrom(root, source)),
    ];
    for (const volume of volumes({ container }).filter(Boolean)) {
      const users = machinesOf((each) => volumes(each).includes(volume));
      if (users.length > 1 || users.some(({ count = 1 }) => count > 1))
        notes.add(
          `${names(users)} share the volume ${volume} in the project, but each simulated machine has its own disk`,
        );
    }
  }
}

function addService(draft: Draft, service: ComposeService, isNeeded: boolean): void {
  const { name, image, aliases, ports, environment, mounts, replicas } = service;
  const kind = kindOf(service);
  const published = ports.map((each) => each.published);
  const backend = addBackend(draft, kind ?? "http", name, published);
  const { settings } = backend;
  backend.aliases.push(...aliases);
  const port = ports[0]?.target;
  if (kind === undefined) {
    backend.standsFor = image === "" ? "an image that runs no Node.js service" : `the image ${image}`;
    if (port) settings.port = port;
    const isNamed = draft.apps.some((app) =>
      Object.values(variablesOf(app)).some((value) => value.split(/[/@:,]/).includes(name)),
    );
    if (!isNeeded && !isNamed) backend.leftOut = "no program was seen to use it";
  } else if (!isServer(kind)) settings.port = kind === "s3" ? 9000 : 1025;
  const { MONGO_INITDB_ROOT_USERNAME: user, MONGO_INITDB_ROOT_PASSWORD: secret } = environment;
  if (user && secret) backend.users = { [user]: secret };
  const scripts = mounts
    .filter(({ target }) => target.startsWith("/docker-entrypoint-initdb.d"))
    .toSorted((a, b) => (a.target < b.target ? -1 : 1))
    .map(({ source }) => source);
  const schema = scripts.find(hasSql);
  const unused = scripts.filter(
    (each) =>
      each !== schema ||
      backend.migrations.some(
        (other) => other !== schema && !(typeof other === "string" && dirname(other) === schema),
      ),
  );
  if (schema !== undefined) backend.migrations.push(schema);
  noteLeftOut(draft.notes, backend.name, [
    ...applyServerFlags(backend, service),
    ...unused.map((each) => relative(draft.root, each)),
    ...(isServer(kind) && replicas > 1 ? [`${replicas - 1} of its ${replicas} replicas`] : []),
  ]);
}

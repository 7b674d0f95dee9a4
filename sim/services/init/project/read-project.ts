/** The first draft, from Compose, the Dockerfile, `package.json` and env files. */
import { basename, dirname, join, relative } from "node:path";
import { addBackend, connectVariables } from "../addresses.ts";
import {
  type App,
  type Draft,
  freeName,
  InitError,
  isFile,
  type Kind,
  type Launch,
  variablesOf,
} from "../draft.ts";
import { isDatabase, isServer, kindBy } from "../kinds.ts";
import { placeholder } from "../placeholders.ts";
import type { Answers } from "../questions.ts";
import { type FoundLaunch, launchesOf } from "./commands.ts";
import { type ComposeService, findComposeFiles, readCompose } from "./compose.ts";
import { type Image, readDockerfile } from "./dockerfile.ts";
import { envFilesOf } from "./env-files.ts";
import { MadeUpValues } from "./made-up-values.ts";
import { readManifest } from "./manifest.ts";
import { hasSql } from "./migrations.ts";

const START_SCRIPTS = ["start", "start:prod", "serve", "dev", "start:dev"];
const USUAL_FILES = ["server", "src/server", "src/main", ".", "src/index", "app", "src/app"];
/** What many programs are called, and none is known by. */
const NAMELESS = /^(?:index|main|server|app|start|bin|www|src|service)$/;
const FRONT_ENDS = /^(?:react-dom|vue|svelte|@angular\/core)$/;

/** A program of the project, before it has a name and variables. */
interface Start {
  readonly folder: string;
  readonly launch: Launch;
  readonly service?: ComposeService | undefined;
  readonly name?: string;
}

/**
 * @param entry the program that clients call, absolute. By default it is looked for
 * @returns also the name of the machine file, and the files that were read
 * @throws InitError, BlockedError, UnreadableError
 */
export function readProject(
  root: string,
  entry?: string,
  _answers: Answers = {},
): { draft: Draft; file: string; read: string[] } {
  const composeFiles = findComposeFiles(root);
  const unset = { values: {}, missing: () => "" };
  const hosts = readCompose(composeFiles, root, unset, new MadeUpValues()).map(({ name }) => name);
  const { fromFiles, secrets } = envFilesOf(root, root, [], hosts);
  const values = Object.fromEntries(Object.entries(fromFiles).filter(([name]) => !(name in secrets)));
  const madeUp = new MadeUpValues();
  madeUp.publicText = Object.values(values).join("\n");
  function missing(name: string): string {
    const value = placeholder(name, readManifest(root).database);
    madeUp.publicText += `\n${value}`;
    return value;
  }
  const services = readCompose(composeFiles, root, { values: { PWD: ".", ...values }, missing }, madeUp);
  const jobs = services.filter(
    ({ name }) =>
      /migrat|seed|(?:^|[-_])(?:tests?|e2e)$/.test(name) ||
      services.some(({ dependsOn }) => dependsOn[name] === "service_completed_successfully"),
  );
  const lasting = services.filter((each) => !jobs.includes(each));
  const starts = startsOf(root, lasting, entry);
  const name = nameOf(starts[0], root);
  const apps: App[] = [];
  for (const start of starts)
    apps.push(appOf(root, start, freeName(start.service?.name ?? start.name ?? name, apps), hosts));
  const draft: Draft = { root, apps: apps as Draft["apps"], backends: [], notes: new Set() };
  if (madeUp.names.size > 0)
    draft.notes.add(
      `made up, because git ignores the Compose file that sets them: ${[...madeUp.names].join(", ")}. A program that needs a real value can get it through envFile`,
    );
  const needed = new Set(starts.flatMap(({ service }) => Object.keys(service?.dependsOn ?? {})));
  for (const service of lasting)
    if (
      !starts.some(
        (start) =>
          start.service === service || (kindOf(service) === undefined && start.folder === folderOf(service)),
      )
    )
      addService(draft, service, needed.has(service.name));
  connectVariables(draft);
  const setup = jobs.flatMap((job) =>
    folderOf(job) === starts[0].folder && !/test|e2e/.test(job.name) ? launchesIn(starts[0].folder, job) : [],
  );
  const database = draft.backends.find(({ kind }) => isDatabase(kind));
  if (database !== undefined && setup.length > 0) {
    if (jobs.every((job) => job.name.includes("seed"))) database.seeds = setup;
    else {
      database.migrations.unshift(setup);
      database.seeds = [];
    }
  }
  const read = [
    ...composeFiles,
    ...starts.flatMap(({ folder, service }) => [dockerfileOf(folder, service), join(folder, "package.json")]),
    ...apps.flatMap(({ envFiles }) => envFiles),
  ];
  return {
    draft,
    file: `${name}.sim.ts`,
    read: [...new Set(read)].filter(isFile).map((file) => relative(root, file)),
  };
}

function startsOf(
  root: string,
  services: readonly ComposeService[],
  entry: string | undefined,
): [Start, ...Start[]] {
  const rank = ({ service }: Start): number =>
    (service?.ports.length === 0 ? 1 : 0) + (/worker|consumer|cron/.test(service?.name ?? "") ? 2 : 0);
  const built = services
    .flatMap((service): Start[] => {
      const folder = kindOf(service) === undefined ? folderOf(service) : undefined;
      if (
        folder === undefined ||
        (folder !== root && readManifest(folder).dependencies.some((each) => FRONT_ENDS.test(each)))
      )
        return [];
      const launch =
        launchIn(folder, service) ??
        (entry?.startsWith(folder) === true ? { program: entry, args: [], env: {} } : undefined);
      return launch === undefined ? [] : [{ folder, launch, service }];
    })
    .toSorted((a, b) => rank(a) - rank(b));
  const folder = entry === undefined ? root : startFolder(entry, root);
  const main =
    entry === undefined
      ? built[0]
      : (built.find(({ launch }) => launch.program === entry) ??
        built.find((each) => each.folder === folder));
  const usual = main?.launch ?? launchIn(folder);
  const launch =
    entry === undefined || usual?.program === entry ? usual : { program: entry, args: [], env: {} };
  if (launch === undefined)
    throw new InitError(
      `found no Node.js service in ${root}: no Compose file, Dockerfile or "start" script leads to one. Name its file, as in "cache-sim init service ./src/server.ts", or see cache-sim init --help`,
    );
  const first = { folder, ...main, launch };
  // The same program again is another way to run it, such as for development, unless a variable gives it another role.
  const others = built.filter(
    (each) =>
      each !== main &&
      (each.launch.program !== launch.program ||
        each.launch.args.join() !== launch.args.join() ||
        each.service?.ports.length === 0),
  );
  const workers = [...readManifest(first.folder).scripts.keys()]
    .filter((script) => others.length === 0 && /^(?:start:|dev:)?workers?(?::start|:dev)?$/.test(script))
    .flatMap((script) => launchesOf(["npm", "run", script], first.folder).slice(-1))
    .map((worker): Start => ({
      folder: first.folder,
      launch: { ...worker, env: { ...worker.env, ...main?.service?.environment } },
      name: "worker",
    }));
  return [first, ...others, ...workers.slice(0, 1)];
}

const dockerfileOf = (folder: string, service?: ComposeService): string =>
  service?.build?.dockerfile ?? join(folder, "Dockerfile");
const imageOf = (folder: string, service?: ComposeService): Image =>
  readDockerfile(dockerfileOf(folder, service), service?.build?.target);
const shortName = (image: string): string => basename(image).replace(/[:@].*/, "");

function kindOf(service: ComposeService): Kind | undefined {
  const names = service.build === undefined ? [service.image] : [imageOf("", service).base, service.name];
  return names.map((name) => kindBy("image", shortName(name))).find(Boolean);
}

/** The package that a service builds or mounts. */
function folderOf({ build, image, mounts }: ComposeService): string | undefined {
  const folders =
    build === undefined
      ? mounts.filter(() => shortName(image) === "node").map(({ source }) => source)
      : [dirname(build.dockerfile), build.context];
  return folders.find((folder) => isFile(join(folder, "package.json")));
}

function launchesIn(folder: string, service?: ComposeService): FoundLaunch[] {
  const image = imageOf(folder, service);
  const command = service?.command ?? (service?.entrypoint === undefined ? image.command : []);
  const whole = launchesOf([...(service?.entrypoint ?? image.entrypoint), ...command], folder);
  return whole.length > 0 ? whole : launchesOf(command, folder);
}

/** A script that runs the same source without a build has the right options for it. */
function launchIn(folder: string, service?: ComposeService): Launch | undefined {
  const own = launchesIn(folder, service);
  if (
    own.length === 0 &&
    service !== undefined &&
    /^(?:nginx|caddy|httpd|python|golang)$/.test(shortName(imageOf(folder, service).base))
  )
    return undefined;
  const all = [own, ...START_SCRIPTS.map((script) => launchesOf(["npm", "run", script], folder))].flatMap(
    (launches) => launches.slice(-1),
  );
  const [first] = all;
  if (first === undefined) return USUAL_FILES.flatMap((file) => launchesOf(["node", file], folder))[0];
  return (
    all.find(
      ({ program, args, isBuilt }) =>
        program === first.program && args.join() === first.args.join() && !isBuilt,
    ) ?? first
  );
}

function appOf(
  root: string,
  { folder, launch, service }: Start,
  name: string,
  hosts: readonly string[],
): App {
  const files = envFilesOf(root, folder, service?.envFiles ?? [], hosts);
  const { NODE_ENV, ...inline } = launch.env;
  // The files are written for one NODE_ENV. Another often asks for TLS, or hides the API's description.
  const defaults = Object.entries({
    ...imageOf(folder, service).env,
    ...(NODE_ENV !== undefined && { NODE_ENV }),
  }).filter(([key]) => !(key in files.fromFiles));
  const given = Object.entries({ ...service?.environment, ...inline }).filter(
    ([key, value]) => key in files.secrets || files.fromFiles[key] !== value,
  );
  const app = {
    name,
    folder,
    launch,
    ...files,
    env: Object.fromEntries([...defaults, ...given]),
    forward: {},
    expose: false,
  };
  return { ...app, aliases: service?.aliases ?? [], healthPath: service?.healthPath };
}

function addService(draft: Draft, service: ComposeService, isNeeded: boolean): void {
  const { name, image, aliases, ports, environment, command = [], mounts } = service;
  const kind = kindOf(service);
  const backend = addBackend(
    draft,
    kind ?? "http",
    name,
    ports.map(({ published }) => published),
  );
  const { settings } = backend;
  backend.aliases.push(...aliases);
  const option = (wanted: string): string | undefined =>
    new RegExp(`--${wanted}[ =]["']?([^\\s"'$]+)`).exec(command.join(" "))?.[1];
  const port = ports[0]?.target;
  if (kind === undefined) {
    backend.standsFor = image === "" ? "an image that runs no Node.js service" : `the image ${image}`;
    if (port) settings.port = port;
    const isNamed = draft.apps.some((app) =>
      Object.values(variablesOf(app)).some((value) => value.split(/[/@:,]/).includes(name)),
    );
    if (!isNeeded && !isNamed) backend.leftOut = "no program was seen to use it";
  } else if (!isServer(kind)) settings.port = kind === "s3" ? 9000 : 1025;
  const [password, replicaSet] = [option("requirepass") ?? environment["REDIS_PASSWORD"], option("replSet")];
  if (kind === "redis" && password) settings.password = password;
  if (kind === "redis" && option("appendonly") === "yes")
    settings.persistence = option("appendfsync") === "always" ? "always" : "everysec";
  const { MONGO_INITDB_ROOT_USERNAME: user, MONGO_INITDB_ROOT_PASSWORD: secret } = environment;
  if (user && secret) backend.users = { [user]: secret };
  if (kind === "mongodb" && replicaSet !== undefined) settings.replicaSet = replicaSet;
  backend.migrations.push(
    ...mounts
      .filter(({ source, target }) => target.startsWith("/docker-entrypoint-initdb.d") && hasSql(source))
      .map(({ source }) => source),
  );
}

/** The name of the program, or else that of its package or of its folder. */
function nameOf({ launch: { program }, folder }: Start, root: string): string {
  const own = isFile(program) ? basename(program).replace(/\.[cm]?[jt]sx?$/, "") : "";
  const names = [own, readManifest(folder).name, basename(dirname(program)), basename(root)];
  return (
    names
      .map((name) => freeName(name.replaceAll(".", "-").slice(0, 40), []))
      .find((name) => !NAMELESS.test(name)) ?? "service"
  );
}

/** Where `npm start` starts it. Programs of others are started anywhere. */
function startFolder(path: string, root: string): string {
  if (/^\.\.|\bnode_modules\b/.test(relative(root, path))) return dirname(path);
  let folder = dirname(path);
  while (folder !== root && folder !== dirname(folder) && !isFile(join(folder, "package.json")))
    folder = dirname(folder);
  return folder;
}

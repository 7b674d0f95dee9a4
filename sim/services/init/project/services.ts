/** Determines which services `docker compose up` would start in a project. */
import { inDependencyOrder } from "../../workloads/ranking.ts";
import { isFile } from "../draft.ts";
import { placeholder } from "../placeholders.ts";
import type { Answers } from "../questions.ts";
import { type ComposeService, findComposeFiles, readCompose } from "./compose.ts";
import { containerOf, kindOf, shortName } from "./container.ts";
import { envFilesOf } from "./env-files.ts";
import { MadeUpValues } from "./made-up-values.ts";
import { readManifest } from "./manifest.ts";
import { workspaceOf } from "./workspace.ts";
import { basename, dirname, join, relative } from "../../nodejs/host/paths.ts";

export interface Services {
  /** The Compose files that were read. */
  readonly files: readonly string[];
  /** The names of all services, including those that are not started. */
  readonly hosts: readonly string[];
  readonly lasting: readonly ComposeService[];
  /** One-off services such as migrations, in dependency order. */
  readonly jobs: readonly ComposeService[];
}

const TESTS = /(?:^|[-_])(?:tests?|e2e)$/;
const FILLS_DATABASE = /migrat|seed/;

/**
 * Reads the Compose services that would start. Adds a message to `notes` for each service or file that is
 * left out.
 */
export function readServices(root: string, answers: Answers, notes: Set<string>): Services {
  const { COMPOSE_FILE, COMPOSE_PROFILES = "" } = {
    ...envFilesOf(root, root, [], []).fromFiles,
    ...answers.env,
  };
  const own = findComposeFiles(root, COMPOSE_FILE);
  const { files, others } = own.files.length > 0 ? own : findComposeFiles(workspaceOf(root).root);
  const hosts = readCompose(files, root, { values: {}, missing: () => "" }, new MadeUpValues()).services.map(
    ({ name }) => name,
  );
  const { fromFiles, secrets } = envFilesOf(root, dirname(files[0] ?? join(root, "compose.yaml")), [], hosts);
  const values = Object.fromEntries(Object.entries(fromFiles).filter(([name]) => !(name in secrets)));
  const madeUp = new MadeUpValues();
  madeUp.publicText = Object.values(values).join("\n");
  const hidden = new Set<string>();
  const variables = {
    values: { PWD: ".", ...values },
    used: (name: string) => void (name in secrets && hidden.add(name)),
    missing(name: string): string {
      const value = placeholder(name, readManifest(root).database);
      madeUp.publicText += `\n${value}`;
      return value;
    },
  };
  const { services, missing } = readCompose(files, root, variables, madeUp);
  const list = (paths: readonly string[]): string => paths.map((each) => relative(root, each)).join(", ");
  if (madeUp.names.size > 0)
    notes.add(
      `these variables are made up, because git ignores the Compose file that sets them: ${[...madeUp.names].join(", ")}. A program that needs a real value can get it through envFile`,
    );
  if (hidden.size > 0)
    notes.add(
      `Compose got defaults or placeholders, since no value of .env is copied: ${[...hidden].join(", ")}`,
    );
  if (missing.length > 0) notes.add(`Compose includes files that do not exist: ${missing.join(", ")}`);
  if (others.length > 0)
    notes.add(`not read: ${list(others)}. Choose with --env COMPOSE_FILE=${list(others.slice(0, 1))}`);
  const started = startedAmong(
    services.map((each) => withBuild(root, each, services)),
    root,
    COMPOSE_PROFILES.split(","),
    notes,
  );
  const isJob = ({ name }: ComposeService): boolean =>
    FILLS_DATABASE.test(name) ||
    started.some(({ dependsOn }) => dependsOn[name] === "service_completed_successfully");
  const jobs = started.filter(isJob);
  const inOrder = inDependencyOrder(jobs, (job) => jobs.filter(({ name }) => name in job.dependsOn));
  return { files, hosts, lasting: started.filter((each) => !isJob(each)), jobs: inOrder };
}

/**
 * Adds the build settings to a service whose image is built by another service, or is this project's
 * published image.
 */
function withBuild(root: string, service: ComposeService, all: readonly ComposeService[]): ComposeService {
  if (service.build !== undefined || service.image === "" || kindOf(service) !== undefined) return service;
  const plain = (image: string): string => image.replace(/:latest$/, "");
  const built = all.find(
    ({ image, build }) => build !== undefined && plain(image) === plain(service.image),
  )?.build;
  const dockerfile = join(root, "Dockerfile");
  const isOwn =
    isFile(dockerfile) && [readManifest(root).name, basename(root)].includes(shortName(service.image));
  return {
    ...service,
    build: built ?? (isOwn ? { context: root, dockerfile, target: "", args: {} } : undefined),
  };
}

function startedAmong(
  all: readonly ComposeService[],
  root: string,
  given: readonly string[],
  notes: Set<string>,
): ComposeService[] {
  const profiles = new Set(given.map((each) => each.trim()));
  const isEnabled = (service: ComposeService): boolean =>
    service.profiles.length === 0 || profiles.has("*") || service.profiles.some((each) => profiles.has(each));
  const programs = all.filter(
    (each) =>
      !TESTS.test(each.name) &&
      !FILLS_DATABASE.test(each.name) &&
      kindOf(each) === undefined &&
      containerOf(root, each).folders.length > 0,
  );
  // Developers often start only the databases by default and put the app behind a profile, so enable that
  // profile.
  const [profile] = programs.some(isEnabled) ? [] : (programs[0]?.profiles ?? []);
  if (profile !== undefined) {
    profiles.add(profile);
    notes.add(
      `the Compose profile ${profile} is used, since no program runs without one. Choose with --env COMPOSE_PROFILES=NAME`,
    );
  }
  return all.filter((service) => {
    const { name, replicas } = service;
    // Migration and seed services are needed even if their profile is not enabled.
    const isOff = !isEnabled(service) && !FILLS_DATABASE.test(name);
    let why: string | undefined;
    if (isOff) why = `its profile is not enabled. Add it with --env COMPOSE_PROFILES=${service.profiles[0]}`;
    else if (replicas === 0) why = "it has no replicas";
    else if (TESTS.test(name)) why = "it is for tests";
    if (why !== undefined) notes.add(`${name} is left out: ${why}`);
    return why === undefined;
  });
}

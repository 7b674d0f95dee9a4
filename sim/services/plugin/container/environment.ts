/**
 * Describes the container that a project needs: its image, volumes and packages. Used by `--container` and
 * `init devcontainer`.
 */
import { existsSync, readFileSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { packageFile } from "../../../engine/files/package-files.ts";
import { BACKEND_NAMES, type BackendName, type Need, NEEDS } from "../../backends/needs.ts";
import { repositoryRoot } from "../../../cli/ci/checkout.ts";
import { allFiles, projectFiles } from "../../../cli/ci/project-files.ts";
import {
  hasCacheSim,
  installCommand,
  installFolder,
  isWorkspace,
  LOCK_FILES,
  managerOf,
  toolCommands,
} from "../../../cli/ci/setup.ts";
import { shellWords } from "../../../cli/ci/shell-words.ts";
import { UsageError } from "../../../cli/usage-error.ts";
import { installHash } from "./install-inputs.ts";
import { readMachineFiles } from "./read-machine-files.ts";
import { serverSetup } from "../ci/server-setup.ts";

/**
 * The home folder in the container. It is a volume that holds the disk cache and the package managers'
 * downloads.
 */
export const HOME = "/home/cache-sim";

/** The file that stores the hash of the inputs from which `node_modules` was installed. */
const STAMP = "node_modules/.cache-sim";

export interface ContainerOptions {
  readonly cwd: string;
  /**
   * The system definition files that the container must be able to run. If empty, all such files in the
   * project are used.
   */
  readonly systems: readonly string[];
  /**
   * The database servers to install. `used` installs those that the system definition files name. `all` is
   * for `init`, which does not know yet which are needed. `real` also adds PostgreSQL in place of PGlite,
   * which real processes cannot use.
   */
  readonly servers: "used" | "real" | "all";
  readonly nodeVersion: string;
  readonly isX64: boolean;
  /**
   * The id of the user to add to the image, because PostgreSQL refuses to run under a user without a name.
   */
  readonly uid?: number;
  /** Maps a host path to its path inside the container. */
  readonly inside: (path: string) => string;
}

export interface ContainerSetup {
  readonly dockerfile: string;
  /** The host's `node_modules` folders, which are hidden by volumes inside the container. */
  readonly covered: readonly string[];
  readonly install: string;
  /**
   * Returns a shell command that installs the packages unless they are up to date. @param outputs the paths
   * that cache-sim writes
   */
  readonly update: (outputs: readonly string[]) => string;
}

/**
 * @throws UsageError if the project does not depend on cache-sim, or its system definition files cannot run
 * in the container
 */
export function containerSetup(wishes: ContainerOptions): ContainerSetup {
  const { cwd, systems, inside } = wishes;
  if (!hasCacheSim(cwd))
    throw new UsageError("the container runs the project's own cache-sim: npm install --save-dev cache-sim");
  const root = repositoryRoot(cwd);
  const files = (systems.length > 0 ? systems : projectFiles(cwd).systems).map((file) => resolve(cwd, file));
  const { backends, folders } = readMachineFiles(files);
  const starts = [cwd, ...folders].filter((folder) => !/[\\/]node_modules(?:[\\/]|$)/.test(folder));
  const installFolders = new Set(starts.flatMap((start) => installFolder(start, root) ?? []));
  const projects = [...installFolders].map((folder) => ({ folder, packages: packagesIn(folder) }));
  const covered = [...new Set(projects.flatMap(({ packages }) => packages))].map((folder) =>
    join(folder, "node_modules"),
  );
  const values: Readonly<Record<string, string>> = {
    NODE: wishes.nodeVersion,
    STEPS: imageSteps(wishes, backends, projects).join("\n"),
    FOLDERS: JSON.stringify(["install", "-d", "-m", "777", HOME, ...covered.map(inside)]),
  };
  const inEach = (commandOf: (project: Project) => string): string =>
    projects.map((each) => `${shellWords(["cd", inside(each.folder)])} && ${commandOf(each)}`).join(" && ");
  const template = readFileSync(packageFile("templates/container/Dockerfile"), "utf8");
  return {
    dockerfile: template.replaceAll(/__([A-Z]+)__/g, (_, name: string) => values[name] as string),
    covered,
    install: inEach(({ folder }) => installCommand(folder)),
    update(outputs) {
      // Leave every file that defines a simulated system out of the install hash. Otherwise, choosing a
      // different `--system` would trigger a reinstall.
      const own = [...files, ...[...projectFiles(cwd).systems, ...outputs].map((path) => resolve(cwd, path))];
      return inEach(({ folder, packages }) => updateCommand(folder, installHash({ root, packages, own })));
    },
  };
}

interface Project {
  readonly folder: string;
  /** The package folders that get a `node_modules`, including workspace members. */
  readonly packages: readonly string[];
}

function packagesIn(folder: string): string[] {
  const members = (isWorkspace(folder) ? allFiles(folder) : [])
    .filter((file) => basename(file) === "package.json")
    .map((file) => dirname(join(folder, file)))
    .filter((member) => existsSync(member) && !hasOwnLock(member));
  return [...new Set([folder, ...members.sort()])];
}

const LOCKS = Object.values(LOCK_FILES).flat();

const hasOwnLock = (folder: string): boolean => LOCKS.some((name) => existsSync(join(folder, name)));

function imageSteps(
  { servers, isX64, nodeVersion, uid = 0 }: ContainerOptions,
  used: ReadonlySet<BackendName>,
  projects: readonly Project[],
): string[] {
  if (used.has("mongodb") && !isX64)
    throw new UsageError(
      "mongodb(): the container has MongoDB only on x86-64, since its clock is not simulated elsewhere. Run this system on an x86-64 computer, such as in CI",
    );
  const isWanted = (name: BackendName): boolean =>
    used.has(name) ||
    (servers === "all" && (name !== "mongodb" || isX64)) ||
    (servers === "real" && name === "postgres" && used.has("pglite"));
  const software = BACKEND_NAMES.filter(isWanted).flatMap((name) => (NEEDS[name] as Need).server ?? []);
  const managers = new Set(projects.map(({ folder }) => managerOf(folder)));
  const commands = [
    serverSetup(software).commands(""),
    [...new Set([...managers].flatMap((manager) => toolCommands(manager, Number.parseInt(nodeVersion, 10))))],
    uid === 0 ? [] : [`getent passwd ${uid} || useradd --no-log-init --uid ${uid} cache-sim`],
  ];
  return [
    ...commands.filter(({ length }) => length > 0).map((each) => `RUN ${each.join(" \\\n && ")}`),
    // Move pnpm's store to the home volume, because pnpm would otherwise create it inside the repository.
    ...(managers.has("pnpm")
      ? [`ENV npm_config_store_dir=${HOME}/pnpm pnpm_config_store_dir=${HOME}/pnpm`]
      : []),
  ];
}

function updateCommand(folder: string, hash: string): string {
  const install = `rm -f ${STAMP} && ${installCommand(folder)} && echo ${hash} > ${STAMP}`;
  return `{ grep -qsx ${hash} ${STAMP} || { ${install}; }; }`;
}

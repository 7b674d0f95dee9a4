/** Finds programs on this computer, and says how to install those that are missing. */
import { existsSync, realpathSync, statSync } from "node:fs";
import { delimiter, dirname, join, resolve } from "node:path";
import { CONTAINER_VARIABLE } from "../../../engine/files/container.ts";
import { BackendError } from "../backend-error.ts";

export interface Software {
  /** The product name used in messages, such as "Redis". */
  readonly name: string;
  /** Alternative executable names. Any one of them is enough. */
  readonly programs: readonly string[];
  /** Where to look after `PATH`. */
  readonly folders?: () => readonly string[];
  /** The package names for each package manager, separated by spaces. */
  readonly packages: Readonly<Partial<Record<keyof typeof INSTALL, string>>>;
}

/** The host's platform and environment: normally `process`, but tests pass a fake. */
export interface Computer {
  readonly platform: string;
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** The conda environment that the jobs of `init ci` and the image of `--container` create. */
export const CONDA_PREFIX = "/opt/cache-sim";

const INSTALL = {
  "apt-get": "apt-get install -y",
  dnf: "dnf install -y",
  pacman: "pacman -S",
  apk: "apk add",
  conda: "conda install -c conda-forge",
};

export const COMPILER: Software = {
  name: "a C compiler",
  programs: ["cc", "gcc", "clang"],
  packages: { "apt-get": "gcc libc6-dev", dnf: "gcc", pacman: "gcc", apk: "build-base", conda: "c-compiler" },
};

export const ADD_CONTAINER = "add --container to the command";

/** The name of the operating system, if installed servers cannot run on it. */
export function unsupportedSystem({ platform }: Computer): string | undefined {
  if (platform === "linux") return existsSync("/etc/alpine-release") ? "Alpine" : undefined;
  if (platform === "darwin") return "macOS";
  return platform === "win32" ? "Windows" : platform;
}

/**
 * The folder where `init ci` jobs install the recorded version of a server. It takes precedence over other
 * installations.
 */
export const recordedPrefixOf = ({ packages }: Software): string => `${CONDA_PREFIX}-${packages.conda}`;

export function locate(software: Software, computer: Computer): string | undefined {
  const { programs, folders } = software;
  return (
    search(programs, [`${recordedPrefixOf(software)}/bin`], { platform: computer.platform, env: {} }) ??
    search(programs, [...(folders?.() ?? []), `${CONDA_PREFIX}/bin`], computer)
  );
}

/**
 * Explains why a server cannot run and how to fix that, including a missing C compiler. Returns undefined if
 * it can run.
 */
export function serverProblem(server: Software, computer: Computer = process): string | undefined {
  const system = unsupportedSystem(computer);
  if (system !== undefined)
    return `${server.name} runs in virtual time only on Linux with glibc, and this is ${system}: ${ADD_CONTAINER}`;
  const missing = [...new Set([server, COMPILER])].filter((each) => locate(each, computer) === undefined);
  if (missing.length === 0) return undefined;
  if (CONTAINER_VARIABLE in computer.env)
    return `the container lacks ${server.name}: it has the servers of the machine file that --system names, and MongoDB only on x86-64`;
  const names = missing.map(({ name }) => name).join(" and ");
  const programs = missing.map((each) => each.programs.join(" or ")).join(" and no ");
  return `it needs ${names}, and there is no ${programs} in PATH. Install it: ${installCommand(missing, computer)} (or ${ADD_CONTAINER})`;
}

/** @throws BackendError if the software is not installed, or cannot work on this operating system */
export function findProgram(software: Software): string {
  const found = unsupportedSystem(process) === undefined ? locate(software, process) : undefined;
  if (found === undefined) throw new BackendError(serverProblem(software));
  return found;
}

/**
 * Returns a fingerprint that changes when the program or its libraries are updated. Running it to get a
 * version is too slow.
 */
export function versionOf(program: string): string {
  const path = realpathSync(program);
  const { size, mtimeMs } = statSync(path);
  const libraries = statSync(join(dirname(path), "../lib"), { throwIfNoEntry: false });
  return JSON.stringify([path, size, mtimeMs, libraries?.mtimeMs, process.env["LD_LIBRARY_PATH"]]);
}

/**
 * Returns the install command for this host's package manager, or else for the first manager that has the
 * software.
 */
export function installCommand(missing: readonly Software[], computer: Computer = process): string {
  if (computer.platform === "darwin" && missing.every((each) => each === COMPILER))
    return "xcode-select --install";
  const byManager = new Map<keyof typeof INSTALL, string>();
  for (const { packages } of missing) {
    const managers = Object.keys(packages) as (keyof typeof INSTALL)[];
    const manager =
      managers.find((each) => search([each], ["/usr/bin"], computer) !== undefined) ?? managers[0] ?? "conda";
    const sudo = manager === "conda" || process.getuid?.() === 0 ? "" : "sudo ";
    byManager.set(manager, `${byManager.get(manager) ?? sudo + INSTALL[manager]} ${packages[manager]}`);
  }
  return [...byManager.values()].join(" && ");
}

function search(
  programs: readonly string[],
  others: readonly string[],
  { env }: Computer,
): string | undefined {
  return [...(env["PATH"] ?? "").split(delimiter), ...others]
    .filter((folder) => folder !== "")
    .flatMap((folder) => programs.map((program) => resolve(folder, program)))
    .find((path) => existsSync(path));
}

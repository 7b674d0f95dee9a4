/** Finds programs on this computer, and says how to install those that are missing. */
import { existsSync, realpathSync, statSync } from "node:fs";
import { delimiter, dirname, join, resolve } from "node:path";
import { BackendError } from "../backend-error.ts";

export interface Software {
  /** As in "needs Redis". */
  readonly name: string;
  /** Any of them will do. */
  readonly programs: readonly string[];
  /** Where to look after `PATH`. */
  readonly folders?: () => readonly string[];
  /** By package manager. Several are separated by spaces. */
  readonly packages: Readonly<Partial<Record<keyof typeof INSTALL, string>>>;
}

/** The conda environment that the jobs of `init ci` create. */
export const CONDA_PREFIX = "/opt/cache-sim";

const INSTALL = {
  "apt-get": "apt-get install -y",
  dnf: "dnf install -y",
  pacman: "pacman -S",
  conda: "conda install -c conda-forge",
};

export const COMPILER: Software = {
  name: "a C compiler",
  programs: ["cc", "gcc", "clang"],
  packages: { "apt-get": "gcc libc6-dev", dnf: "gcc", pacman: "gcc", conda: "c-compiler" },
};

/** @throws BackendError if it is not installed, or cannot work on this operating system */
export function findProgram(software: Software): string {
  const { name, programs, folders } = software;
  if (process.platform !== "linux" || existsSync("/etc/alpine-release")) {
    throw new BackendError(
      `${name} runs in virtual time only on Linux with glibc: use WSL 2, or a container such as node:22-bookworm`,
    );
  }
  const found = search(programs, [...(folders?.() ?? []), `${CONDA_PREFIX}/bin`]);
  if (found !== undefined) return found;
  throw new BackendError(
    `it needs ${name}, and there is no ${programs.join(" or ")} in PATH. Install it: ${installCommand(software)}`,
  );
}

/** Changes when the program is updated, or a library beside it, such as an extension. Asking the program would take too long. */
export function versionOf(program: string): string {
  const path = realpathSync(program);
  const { size, mtimeMs } = statSync(path);
  const libraries = statSync(join(dirname(path), "../lib"), { throwIfNoEntry: false });
  return JSON.stringify([path, size, mtimeMs, libraries?.mtimeMs, process.env["LD_LIBRARY_PATH"]]);
}

/** For the package manager of this computer, or else for the first that has the software. */
export function installCommand({ packages }: Software): string {
  const managers = Object.keys(packages) as (keyof typeof INSTALL)[];
  const manager =
    managers.find((each) => search([each], ["/usr/bin"]) !== undefined) ?? managers[0] ?? "conda";
  const sudo = manager === "conda" || process.getuid?.() === 0 ? "" : "sudo ";
  return `${sudo}${INSTALL[manager]} ${packages[manager]}`;
}

function search(programs: readonly string[], others: readonly string[]): string | undefined {
  return [...(process.env["PATH"] ?? "").split(delimiter), ...others]
    .filter((folder) => folder !== "")
    .flatMap((folder) => programs.map((program) => resolve(folder, program)))
    .find((path) => existsSync(path));
}

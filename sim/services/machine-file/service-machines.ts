/** Lists a system's machines, and locates the program that each one runs. */
import { existsSync, lstatSync, readdirSync, readFileSync, statSync } from "node:fs";
import { isBuiltin } from "node:module";
import { readEnvFile } from "../../engine/files/env-file.ts";
import { type Addressing, createAddressing } from "../nodejs/net/addressing.ts";
import type { LoadSettings } from "../nodejs/program/module-access.ts";
import { adviceOnMissing } from "../nodejs/program/resolve/missing-module.ts";
import { firstOf, resolveInProject } from "../nodejs/program/resolve/resolve.ts";
import { SystemFileError } from "../../engine/registry/custom/own-system.ts";
import { missingRecording } from "./missing-recording.ts";
import type { Environment, Machine, ServiceProgram, ServiceSystem } from "./service-system.ts";
import { noteInput } from "../nodejs/files/inputs.ts";
import {
  basename,
  dirname,
  hostPath,
  isAbsolute,
  join,
  realPath,
  resolve,
  simulatorFile,
} from "../nodejs/host/paths.ts";

export interface ServiceMachine {
  readonly name: string;
  readonly service: string;
  /** The program's entry file, or null for a backend. */
  readonly file: string | null;
  readonly settings: Omit<ServiceProgram, "program">;
  /** The working directory, or null to use the program's folder. */
  readonly folder: string | null;
  /** The port that must be listening for the machine to count as ready, or null if any port will do. */
  readonly port: number | null;
}

/**
 * Lists the machines, named as in Docker Compose: a single instance takes the service's name, and several are
 * numbered.
 *
 * @param file the machine file
 * @throws SystemFileError if a program cannot be found
 */
export function machinesOf(file: string, { machines }: ServiceSystem): readonly ServiceMachine[] {
  return Object.entries(machines).flatMap(([service, machine]): readonly ServiceMachine[] => {
    const settings = settingsOf(service, machine);
    const count = settings?.count ?? ("redis" in machine && machine.redis.replica === true ? 2 : 1);
    const located = settings === null ? { file: null, folder: null } : locateProgram(file, service, settings);
    return Array.from({ length: count }, (_, index) => ({
      name: count === 1 ? service : `${service}-${index + 1}`,
      service,
      ...located,
      settings: settings === null ? {} : { ...settings, env: environmentOf(file, service, settings) },
      port: "named" in machine ? (machine.port ?? null) : null,
    }));
  });
}

/**
 * @param file the machine file
 * @param service the program's key in `machines`, for error messages
 * @throws SystemFileError if the program cannot be found
 */
export function locateProgram(
  file: string,
  service: string,
  settings: ServiceProgram,
): { readonly file: string; readonly folder: string | null } {
  const { program, cwd } = settings;
  const found = fileOf(program, resolve(file), resolve(dirname(file), cwd ?? "."));
  if (found === null) {
    const advice = isPath(program)
      ? `there is no file ${resolve(dirname(file), program)}; paths are relative to the machine file`
      : `no installed package has a command "${program}": install it, or begin the path of a file with ./`;
    throw new SystemFileError(`${file}: system.machines.${service}: ${advice}`);
  }
  const folder = cwd === undefined ? null : resolve(dirname(file), cwd);
  if (folder !== null && statSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true) {
    throw new SystemFileError(`${file}: system.machines.${service}.cwd: there is no folder ${folder}`);
  }
  for (const [name, other] of Object.entries(settings.replace ?? {})) {
    const where = `${file}: system.machines.${service}.replace`;
    if (isBuiltin(name) || isPath(name))
      throw new SystemFileError(`${where}: expected the name of a package, got ${name}`);
    if (resolveInProject(other, resolve(file)) !== null) continue;
    const advice = isPath(other)
      ? "paths are relative to the machine file"
      : `${adviceOnMissing(other, resolve(file))}; the path of a file begins with ./`;
    throw new SystemFileError(`${where}: there is no module ${other}: ${advice}`);
  }
  noteInput(found);
  return { file: found, folder };
}

/** @throws SystemFileError */
export function environmentOf(
  file: string,
  service: string,
  { envFile = [], env }: ServiceProgram,
): Environment {
  try {
    for (const name of [envFile].flat()) noteInput(resolve(dirname(file), name));
    const read = [envFile].flat().map((name) => readEnvFile(resolve(dirname(file), name), name));
    return Object.assign({}, ...read, env) as Environment;
  } catch (error) {
    throw new SystemFileError(
      missingRecording(file) ?? `${file}: system.machines.${service}.envFile: ${(error as Error).message}`,
    );
  }
}

export const foldersOf = (file: string, { folders = [] }: ServiceMachine["settings"]): string[] =>
  folders.map((each) => resolve(dirname(file), each));

export const isCache = ({ settings }: ServiceMachine): boolean =>
  "program" in settings && settings.program === "phyxius-cache";

export function addressingOf({ forward, expose }: ServiceMachine["settings"]): Addressing | undefined {
  return forward === undefined && expose !== true ? undefined : createAddressing(forward, expose);
}

/**
 * Returns the environment variables that give a program its host name and the names of its service's other
 * machines.
 */
export function identityOf(name: string, machines: readonly ServiceMachine[]): Environment {
  const own = machines.find((machine) => machine.name === name);
  const peers = machines.flatMap((other) =>
    other !== own && other.service === own?.service ? other.name : [],
  );
  return { HOSTNAME: name, ...(peers.length > 0 && { SIM_PEERS: peers.join(",") }) };
}

export function textsOf(variables: Environment): Record<string, string> {
  return Object.fromEntries(Object.entries(variables).map(([name, value]) => [name, String(value)]));
}

export function loadSettingsOf(file: string, { replace }: ServiceMachine["settings"]): LoadSettings {
  return replace === undefined ? {} : { substitutes: { from: resolve(file), packages: replace } };
}

/** Returns the machine's program settings, or null for a backend. */
function settingsOf(service: string, machine: Machine): ServiceProgram | null {
  if ("named" in machine) return machine.named(service);
  return "program" in machine ? machine : null;
}

function isPath(program: string): boolean {
  return program.startsWith(".") || isAbsolute(program);
}

/**
 * @param cwd the first folder searched for a command, since each package in a workspace has its own commands
 */
function fileOf(program: string, from: string, cwd: string): string | null {
  if (isPath(program)) {
    const path = resolve(dirname(from), program);
    return existsSync(path) ? path : null;
  }
  return (
    installedCommand(program, cwd) ??
    installedCommand(program, dirname(from)) ??
    ownCommand(program) ??
    resolveInProject(program, from)
  );
}

/** Finds the file that `npx` would run for the command. */
function installedCommand(command: string, folder: string): string | null {
  const link = join(folder, "node_modules", ".bin", command);
  if (existsSync(link))
    return lstatSync(link).isSymbolicLink()
      ? realPath(link)
      : declaredCommand(command, join(folder, "node_modules"));
  const parent = dirname(folder);
  return parent === folder ? null : installedCommand(command, parent);
}

/**
 * Finds a command through the packages' `bin` fields, because pnpm puts shell scripts in `.bin` instead of
 * symlinks.
 */
function declaredCommand(command: string, packages: string): string | null {
  return firstOf(readdirSync(packages), (name) =>
    (name.startsWith("@") ? declaredCommand : commandOf)(command, join(packages, name)),
  );
}

/** Returns the file that the package in `folder` declares for the command, or null. */
function commandOf(command: string, folder: string): string | null {
  const manifest = hostPath(join(folder, "package.json"));
  if (!existsSync(manifest)) return null;
  const { bin = {} } = JSON.parse(readFileSync(manifest, "utf8")) as {
    readonly bin?: string | Readonly<Record<string, string>>;
  };
  const path = new Map(typeof bin === "string" ? [[basename(folder), bin]] : Object.entries(bin)).get(
    command,
  );
  return path === undefined ? null : realPath(join(folder, path));
}

const ownCommand = (command: string): string | null =>
  commandOf(command, dirname(simulatorFile("package.json")));

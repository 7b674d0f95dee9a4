/** Chooses what runs in place of a server with `fallback: true`, on a computer that cannot run that server. */
import { packageFile } from "../../engine/files/package-files.ts";
import { BackendError } from "../backends/backend-error.ts";
import { readCopies } from "../backends/copies.ts";
import type { RedisSettings } from "../backends/installed/servers/redis-machine.ts";
import { type Computer, serverProblem } from "../backends/installed/software.ts";
import { HIDDEN_BY, NEEDS } from "../backends/needs.ts";
import { findPackage } from "../backends/optional-packages.ts";
import type { PostgresSettings } from "../backends/postgres/postgres-machine.ts";
import { resolve } from "../nodejs/host/paths.ts";
import { installedServerOf } from "./installed-servers.ts";
import type { Machine, ServiceSystem } from "./service-system.ts";

export interface MissingServer {
  /** The name of its machine. */
  readonly name: string;
  /** Why the server cannot run, and what to do. */
  readonly problem: string;
  readonly fallback: Fallback | undefined;
}

interface Fallback {
  readonly machine: Machine;
  /** Completes "it runs on". */
  readonly description: string;
}

/** The servers of a machine file that this computer cannot run. */
export async function findMissingServers(
  file: string,
  { machines }: Pick<ServiceSystem, "machines">,
  computer: Computer = process,
): Promise<MissingServer[]> {
  const missing: MissingServer[] = [];
  for (const [name, machine] of Object.entries(machines)) {
    const server = installedServerOf(file, [name, machine]);
    const problem = server === null ? undefined : serverProblem(server.software, computer);
    if (problem !== undefined)
      missing.push({ name, problem, fallback: await fallbackFor(resolve(file), machine) });
  }
  return missing;
}

/** A server without a fallback stays, so that loading it reports the problem. */
export function withFallbacks(services: ServiceSystem, missing: readonly MissingServer[]): ServiceSystem {
  const replaced = missing.flatMap(({ name, fallback }) =>
    fallback ? [[name, fallback.machine] as const] : [],
  );
  if (replaced.length === 0) return services;
  return { ...services, machines: { ...services.machines, ...Object.fromEntries(replaced) } };
}

export function fallbackNotes(file: string, missing: readonly MissingServer[]): string[] {
  return missing.flatMap(({ name, problem, fallback }) =>
    fallback
      ? `${file}: system.machines.${name}: on this computer it runs on ${fallback.description}. To use the real server: ${problem}`
      : [],
  );
}

async function fallbackFor(file: string, machine: Machine): Promise<Fallback | undefined> {
  if ("postgres" in machine && machine.postgres.fallback === true) return pgliteFor(file, machine.postgres);
  if ("redis" in machine && machine.redis.fallback === true) return cacheFor(file, machine.redis);
  return undefined;
}

function pgliteFor(file: string, { server: _, config, ...postgres }: PostgresSettings): Fallback | undefined {
  const hasRealSetup = [postgres.setup ?? []].flat().some(({ real }) => real === true);
  if (hasRealSetup || findPackage(NEEDS.pglite.packages[0], file) === null) return undefined;
  return {
    machine: { postgres },
    description: `PGlite, which ${config === undefined ? "" : "ignores config, and "}cannot show ${HIDDEN_BY.pglite}`,
  };
}

async function cacheFor(file: string, settings: RedisSettings): Promise<Fallback | undefined> {
  if (settings.setup !== undefined || settings.replica === true) return undefined;
  try {
    const copies = readCopies(file, "redis", settings.data);
    if (copies.some(({ user = "default" }) => user !== "default")) return undefined;
    const password = settings.password ?? copies.find((copy) => copy.password !== undefined)?.password;
    // The cache belongs to a later part of the simulator, so it comes from the module that machine files import.
    const { cache } = (await import(packageFile("dist/bundle/node.js").href)) as {
      readonly cache: (settings: object) => Machine;
    };
    return {
      machine: cache({
        password,
        journal: settings.persistence === "always" || settings.persistence === "everysec",
      }),
      description: `\`cache()\`, which starts empty, and cannot show ${HIDDEN_BY["cache()"]}`,
    };
  } catch (error) {
    if (error instanceof BackendError) return undefined;
    throw error;
  }
}

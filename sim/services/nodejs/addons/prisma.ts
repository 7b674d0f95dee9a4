/**
 * Prisma 5 and 6 use a native query engine, which opens real connections. They also ship a WebAssembly build
 * that sends SQL through a driver adapter. This module makes every `PrismaClient` use that build and an
 * adapter.
 */
import { dirname, join, resolve } from "node:path/posix";
import { parse } from "dotenv";
import { memoized } from "../../../engine/kernel/collections.ts";
import { fsOf, type ProgramInstance, runningInstance } from "../program-instance.ts";
import { packageFolders } from "../program/resolve/packages.ts";
import { resolveInProject } from "../program/resolve/resolve.ts";
import { UnsimulatedError } from "../unsimulated-error.ts";
import { createWebAssembly } from "../web/web-assembly.ts";
import { inputExists, readInput, readInputText, realInputPath } from "../files/inputs.ts";

/** The configuration that `prisma generate` writes into a client. */
interface Config {
  readonly clientVersion: string;
  readonly activeProvider: string;
  readonly dirname?: string;
  readonly generator?: { readonly previewFeatures?: readonly string[] };
  readonly relativeEnvPaths?: Readonly<Record<string, string | null | undefined>>;
  readonly inlineDatasources?: Readonly<
    Record<string, { readonly url: { readonly fromEnvVar: string | null; readonly value: string | null } }>
  >;
}

interface ClientOptions {
  readonly adapter?: unknown;
  readonly datasourceUrl?: string;
  readonly datasources?: Readonly<Record<string, { readonly url?: string }>>;
}

type Client = new (options?: ClientOptions) => object;
type Require = (file: string) => unknown;

interface Adapter {
  readonly name: string;
  /** The first Prisma version that has both this driver adapter and the WebAssembly engine. */
  readonly since: string;
  /** @param file the adapter package's main module */
  readonly create: (require: Require, file: string, url: URL) => object;
}

interface Pool {
  on(event: string, listener: (client: Pool) => void): Pool;
}

interface PgAdapter {
  connect?: () => Promise<{ readonly client: Pool }>;
}

/**
 * The default pool size. The native engine uses `2 * cpus + 1`, which varies by host, so this assumes four
 * CPUs.
 */
const CONNECTIONS = 9;
const POOL_TIMEOUT_S = 10;

const poolOf = ({ searchParams }: URL) => ({
  size: Number(searchParams.get("connection_limit") ?? CONNECTIONS),
  timeoutMs: Number(searchParams.get("pool_timeout") ?? POOL_TIMEOUT_S) * 1000,
});

function createPg(require: Require, file: string, url: URL): object {
  const { PrismaPg } = require(file) as {
    PrismaPg: { new (pool: object, options: object): PgAdapter; prototype: PgAdapter };
  };
  const { size, timeoutMs } = poolOf(url);
  const settings = {
    connectionString: url.href.replace(/\?.*/, ""),
    max: size,
    connectionTimeoutMillis: timeoutMs,
    allowExitOnIdle: true,
  };
  const options = { schema: url.searchParams.get("schema") ?? undefined };
  // Ignore pool errors to match the native engine, where a broken connection fails its query but never ends
  // the process.
  const quiet = (pool: Pool): Pool =>
    pool.on("error", () => {}).on("connect", (client) => client.on("error", () => {}));
  if (PrismaPg.prototype.connect === undefined) {
    const { Pool } = require(
      resolveInProject("pg/package.json", file)?.replace(/package\.json$/, "") ?? "pg",
    ) as { Pool: new (settings: object) => Pool };
    return new PrismaPg(quiet(new Pool(settings)), options);
  }
  const factory = new PrismaPg(settings, options);
  const connect = PrismaPg.prototype.connect.bind(factory);
  factory.connect = async () => {
    const adapter = await connect();
    quiet(adapter.client);
    return adapter;
  };
  return factory;
}

function createMariadb(require: Require, file: string, url: URL): object {
  const { PrismaMariaDb } = require(file) as {
    PrismaMariaDb: new (settings: object, options: object) => object;
  };
  const [user, password, database] = [url.username, url.password, url.pathname.slice(1)].map(
    decodeURIComponent,
  );
  const { size, timeoutMs } = poolOf(url);
  const address = { host: url.hostname, port: Number(url.port || 3306) };
  return new PrismaMariaDb(
    { ...address, user, password, database, connectionLimit: size, acquireTimeout: timeoutMs },
    { database },
  );
}

/** Driver adapters, keyed by the `provider` in the Prisma schema. */
const ADAPTERS: Readonly<Record<string, Adapter>> = {
  postgresql: { name: "@prisma/adapter-pg", since: "5.11.0", create: createPg },
  mysql: { name: "@prisma/adapter-mariadb", since: "6.11.1", create: createMariadb },
};

const isBefore = (version: string, other: string): boolean =>
  version.localeCompare(other, "en", { numeric: true }) < 0;

/** Whether the package in `folder` has the same major and minor version as `version`. */
export function isOfVersion(folder: string, version: string): boolean {
  const file = join(folder, "package.json");
  const own = inputExists(file) ? (JSON.parse(readInputText(file)) as { version?: string }).version : "";
  return own?.split(".", 2).join() === version.split(".", 2).join();
}

/**
 * Returns the npm packages that a Prisma version needs in order to be simulated, or undefined if it is
 * unsupported.
 */
export function packagesForPrisma(
  provider: string,
  version: string,
): { adapter: string; packages: string[] } | undefined {
  const { name, since } = ADAPTERS[provider] ?? {};
  if (name === undefined || since === undefined || isBefore(version, since)) return undefined;
  return { adapter: name, packages: [`${name}@${version}`, ...(isBefore(version, "6.6.0") ? ["pg"] : [])] };
}

/** Tells the user what to install or change so that their Prisma version can be simulated. */
export function adviceOnPrisma(provider: string, version: string): string {
  const { packages } = packagesForPrisma(provider, version) ?? {};
  if (packages !== undefined)
    return `run npm install --save-dev ${packages.join(" ")}, and its WebAssembly engine is used`;
  const { since } = ADAPTERS[provider] ?? {};
  if (since !== undefined)
    return `upgrade prisma and @prisma/client to ${since} or later, and run npx prisma generate`;
  return provider === "sqlite"
    ? "give PrismaClient the adapter of @prisma/adapter-better-sqlite3"
    : `Prisma has no other engine for ${provider}`;
}

/** Loads the client's `.env` files, which Prisma skips when the client has an adapter. */
function loadEnvFiles(
  instance: ProgramInstance,
  { dirname: folder = "", relativeEnvPaths = {} }: Config,
): void {
  const { env } = instance;
  const fs = fsOf(instance);
  for (const file of Object.values(relativeEnvPaths).flatMap((path) => (path ? resolve(folder, path) : []))) {
    for (const [name, value] of Object.entries(
      fs.existsSync(file) ? parse(fs.readFileSync(file, "utf8")) : {},
    ))
      env[name] ??= value.replaceAll(/\$\{(\w+)\}/g, (_, other: string) => env[other] ?? "");
  }
}

function urlOf({ env }: ProgramInstance, { inlineDatasources = {} }: Config, options: ClientOptions): string {
  const [[name, { url }] = ["", { url: { value: null, fromEnvVar: null } }]] =
    Object.entries(inlineDatasources);
  const found =
    options.datasourceUrl ?? options.datasources?.[name]?.url ?? url.value ?? env[url.fromEnvVar ?? ""];
  if (!found) throw new Error(`Environment variable not found: ${url.fromEnvVar}.`);
  return found;
}

/** Compiled engines, memoized by file, because decoding and compiling one takes longer than many runs do. */
const engines = new Map<string, object>();

function compiledEngine(stem: string): object {
  const file = inputExists(`${stem}.wasm`) ? `${stem}.wasm` : `${stem}.wasm-base64.js`;
  return memoized(engines, file, () => {
    const bytes = readInput(file);
    const { Module } = createWebAssembly() as { Module: new (bytes: Uint8Array) => object };
    if (file.endsWith(".wasm")) return new Module(bytes);
    return new Module(Buffer.from(bytes.toString("latin1").split('"')[1] ?? "", "base64"));
  });
}

export const isPrismaRuntime = (file: string): boolean => file.endsWith("/runtime/library.js");

/**
 * @param file the path of the module that `exports` came from, in `@prisma/client` or in a generated client
 */
export function withoutNativeEngine(exports: object, file: string, require: Require): object {
  const { getPrismaClient } = exports as { getPrismaClient?: (config: object) => Client };
  if (getPrismaClient === undefined) return exports;

  function clientOf(config: Config): Client {
    const { activeProvider: provider, clientVersion: version, generator } = config;
    const instance = runningInstance() as ProgramInstance;
    // Also search from the project's folders, because pnpm hides the project's dependencies from other
    // packages.
    const places = [dirname(file), config.dirname ?? [], instance.folder, instance.homes].flat();
    /**
     * Finds a package whose version matches the client's, because the adapter interface differs between
     * versions.
     */
    const find = (name: string): string | undefined =>
      places
        .flatMap((from) => packageFolders(from).map((each) => join(each, name)))
        .find((folder) => isOfVersion(folder, version));
    const stem = join(
      find("@prisma/client") ?? dirname(dirname(file)),
      "runtime",
      `query_engine_bg.${provider}`,
    );
    const engineWasm = {
      getRuntime: () => require(`${stem}.js`),
      getQueryEngineWasmModule: () => Promise.resolve(compiledEngine(stem)),
    };
    const previewFeatures = [...(generator?.previewFeatures ?? []), "driverAdapters"];
    const Base = (getPrismaClient as (config: object) => Client)({
      ...config,
      generator: { ...generator, previewFeatures },
      engineWasm,
      copyEngine: true,
    });

    function withAdapter(options: ClientOptions): ClientOptions {
      const hasEngine = inputExists(`${stem}.js`);
      if (options.adapter && hasEngine) return options;
      const adapter = ADAPTERS[provider];
      const folder = adapter && hasEngine ? find(adapter.name) : undefined;
      if (adapter === undefined || folder === undefined)
        return instance.refuse(
          new UnsimulatedError(`the native engine of Prisma ${version}`, adviceOnPrisma(provider, version)),
        );
      loadEnvFiles(instance, config);
      const { datasourceUrl: _, datasources: __, ...others } = options;
      return {
        ...others,
        adapter: adapter.create(
          require,
          realInputPath(join(folder, "dist/index.js")),
          new URL(urlOf(instance, config, options)),
        ),
      };
    }

    return class PrismaClient extends Base {
      constructor(options: ClientOptions = {}) {
        super(withAdapter(options));
      }
    };
  }
  return { ...exports, getPrismaClient: clientOf };
}

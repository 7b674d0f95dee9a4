/** Decides which of a recorded command's processes are the service's programs, based on what each one did. */
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { fileURLToPath } from "node:url";
import { groupBy, reachableFrom } from "../../engine/kernel/collections.ts";
import { tryOr } from "../../engine/kernel/try-or.ts";
import { isFile, pathFrom, type Variables } from "../init/draft.ts";
import { isAbsolute, isInside, resolve, simulatedPath } from "../nodejs/host/paths.ts";
import { isLoopback } from "../nodejs/net/addressing.ts";
import { parseNodeOptions } from "../nodejs/program/node-options.ts";
import { filterFields } from "../workloads/openapi/json.ts";
import { type Rank, sortedBy } from "../workloads/ranking.ts";
import { type Launch, SESSION } from "./events.ts";
import { variablesNamedBy } from "./named-variables.ts";
import type { SeenProcess, Served } from "./processes.ts";
import { distinctPeers, isStore, type Peer, serverKey } from "../databases/live/peer.ts";
import { processDifferences, zoneVariableOf } from "./process-settings.ts";

/** A recorded program, with paths in the form that a machine file uses. */
export interface RecordedProgram {
  /** The entry file's path, or the name of a package's command. */
  readonly entry: string;
  readonly args: readonly string[];
  readonly cwd: string;
  /** The program's preloads, export conditions and behavior-changing flags, in `NODE_OPTIONS` form. */
  readonly nodeOptions: string;
  readonly variables: Readonly<Variables>;
  readonly ports: readonly number[];
  readonly peers: readonly Peer[];
  readonly commands: Readonly<Variables>;
}

/** All processes of one program: each restart, and any cluster workers. */
export type Starts = readonly [SeenProcess, ...SeenProcess[]];

export interface Project {
  readonly root: string;
  readonly shell: NodeJS.ProcessEnv;
  /** Whether the project's source files contain this name. */
  readonly mentions: (name: string) => boolean;
}

/**
 * Variables that describe this computer, its terminal or the parent process. They are dropped, as a simulated
 * machine has its own.
 */
const OF_THIS_COMPUTER =
  /^(?:PATH|PWD|OLDPWD|_|HOSTNAME|TE?MP|TMPDIR|(?:COLOR)?TERM|FORCE_COLOR|(?:https?|all|no)_proxy|NODE_(?:OPTIONS|CHANNEL_\w+|UNIQUE_ID|EXTRA_CA_CERTS|COMPILE_CACHE|V8_COVERAGE)|WATCH_REPORT_DEPENDENCIES)$/i;
/** Variables that shells and package managers set for every script. */
const OF_THE_LAUNCHER = /^(?:SHLVL|INIT_CWD|COLOR|EDITOR|NODE)$/;
const READ_BY_NODE = /^NODE_(?:PATH|TLS_REJECT_UNAUTHORIZED)$/;
/**
 * Matches TypeScript loaders, which are dropped because the simulator loads TypeScript itself, honoring
 * `tsconfig.json` paths.
 */
const TYPESCRIPT_LOADER =
  /(?:^|\/node_modules\/)(?:tsx|ts-node(?:-dev|-maintained)?|tsconfig-paths|jiti|tsm|esbuild-register|@swc-node\/register|@swc\/register|@esbuild-kit\/[\w-]+|@poppinss\/ts-exec|hot-hook)(?:\/|$)/;
const ENDINGS = ["", ".js", ".ts", ".mjs", ".cjs", "/index.ts"];

export const servedBy = (starts: Starts): Served[] =>
  starts.flatMap(({ served }) => served).sort((a, b) => a.atMs - b.atMs);
const peersOf = (starts: Starts): Peer[] => starts.flatMap(({ peers }) => peers);
const portsOf = (starts: Starts): number[] => [...new Set(starts.flatMap(({ ports }) => [...ports]))];
const writtenBy = (starts: Starts): string[] =>
  starts.flatMap(({ files }) => files.flatMap(({ path, use }) => (use === "write" ? path : [])));
const calls = (caller: Starts, called: Starts): boolean =>
  caller !== called &&
  peersOf(caller).some(({ host, port }) => isLoopback(host) && portsOf(called).includes(port));

/**
 * Returns a cluster worker's primary process, unless the primary is pm2, which runs a different file in its
 * workers.
 */
function primaryOf(seen: SeenProcess): SeenProcess {
  const { launch, parent } = seen;
  const isManager = /[\\/]node_modules[\\/]pm2[\\/]/.test(parent?.launch?.argv[0] ?? "");
  return launch?.isClusterWorker === true && parent?.launch !== undefined && !isManager ? parent : seen;
}

/**
 * Returns the program that clients call, followed by its workers and the servers that it calls. Empty if no
 * request was served.
 */
export function choosePrograms(all: readonly SeenProcess[]): Starts[] {
  const started = all.filter(({ launch }) => launch !== undefined && launch.argv.length > 0);
  // Identifies a program. The key includes the port or environment, since one file may run as either the
  // server or a worker.
  function keyOf(seen: SeenProcess): string {
    const primary = primaryOf(seen);
    const { argv, cwd } = primary.launch as Launch;
    const [port] = started.flatMap((each) => (primaryOf(each) === primary ? [...each.ports] : []));
    return JSON.stringify([argv, cwd, port ?? [...primary.variables].map(String).sort()]);
  }
  const groups = [...groupBy(started, keyOf).values()] as unknown as Starts[];
  // Prefer programs that handle writes and use a database. A front-end server only forwards requests and
  // stores nothing.
  function rankOf(starts: Starts): Rank {
    const writes = new Set(servedBy(starts).flatMap(({ label, isWrite }) => (isWrite ? label : []))).size;
    const isProxy = groups.some((other) => calls(starts, other));
    return [writes === 0, !peersOf(starts).some(isStore), -writes, isProxy, -servedBy(starts).length];
  }
  const serving = groups.filter((starts) => servedBy(starts).length > 0);
  const [main] = sortedBy(serving, rankOf);
  if (main === undefined) return [];
  const lastMs = (servedBy(main).at(-1) as Served).atMs;
  // Keep only programs that were running at the last request. Migrations and scripts have exited by then.
  const lasting = groups.filter((starts) =>
    starts.some(({ startMs, endMs = Infinity }) => startMs <= lastMs && endMs >= lastMs),
  );
  const stateOf = (starts: Starts): string[] => [
    ...peersOf(starts).filter(isStore).map(serverKey),
    ...writtenBy(starts),
  ];
  return reachableFrom([main], (known) =>
    lasting.filter(
      (other) => calls(known, other) || stateOf(other).some((each) => stateOf(known).includes(each)),
    ),
  );
}

/**
 * Resolves an entry to its file: `node dist/main` and `node .` omit the file name, and tsx accepts `main.js`
 * for `main.ts`.
 */
function fileOf(entry: string): string {
  const candidates = [...ENDINGS.map((ending) => entry + ending), entry.replace(/js$/, "ts")];
  return candidates.find(isFile) ?? tryOr(() => createRequire(entry).resolve(entry), entry);
}

function nodeOptionsOf({ nodeOptions, execArgv, cwd }: Launch): string {
  const options = parseNodeOptions(nodeOptions, execArgv, () => {});
  const words = (["require", "import", "loader", "conditions"] as const).flatMap((name) =>
    options[name].flatMap((given) => {
      const path = simulatedPath(given.startsWith("file:") ? fileURLToPath(given) : given);
      // Drop preloads in the temp folder, where file watchers write their hooks.
      const isOfWatcher =
        isAbsolute(path) && isInside(simulatedPath(tmpdir()), path) && !isInside(simulatedPath(cwd), path);
      if (path.endsWith(`/${SESSION.preload}`) && path.includes("/.cache-sim/")) return [];
      if (isOfWatcher || TYPESCRIPT_LOADER.test(path.replace(/^data:.*?register\(["']/s, ""))) return [];
      const value = isAbsolute(path) ? pathFrom(cwd, path) : given;
      return `--${name} ${/[\s"]/.test(value) ? JSON.stringify(value) : value}`;
    }),
  );
  if (options.unhandledRejections !== "throw")
    words.push(`--unhandled-rejections=${options.unhandledRejections}`);
  if (options.flags.includes("throwDeprecation") && !options.flags.includes("noDeprecation"))
    words.push("--throw-deprecation");
  return [...new Set(words)].join(" ");
}

/**
 * Returns the variables that the command set, plus those from the user's shell that the program's code
 * mentions.
 */
export function variablesOf(starts: readonly SeenProcess[], { shell, mentions }: Project): Variables {
  const isNamed = variablesNamedBy(starts);
  function isRelevant(name: string, isSetByCommand: boolean): boolean {
    if (!/^[\w.-]+$/.test(name) || OF_THIS_COMPUTER.test(name)) return false;
    // Keep npm and launcher variables only if the project's own code mentions them. Packages read them just
    // to download addons.
    if (/^npm_/i.test(name) || OF_THE_LAUNCHER.test(name)) return mentions(name);
    return isSetByCommand || READ_BY_NODE.test(name) || isNamed(name) || mentions(name);
  }
  return Object.fromEntries(
    starts
      .flatMap(({ variables }) => [...variables])
      .filter(([name, value]) => isRelevant(name, value !== undefined))
      .map(([name, value]) => [name, value ?? shell[name] ?? ""]),
  );
}

const launchOf = (starts: Starts): Launch => primaryOf(starts.at(-1) as SeenProcess).launch as Launch;

/** Notes on how the simulated program differs from its recorded process. */
export const differencesOf = (starts: Starts): string[] => processDifferences(launchOf(starts));

export function programOf(starts: Starts, project: Project): RecordedProgram {
  const launch = launchOf(starts);
  const [entry = "", ...args] = launch.argv;
  const file = resolve(fileOf(entry));
  const program = {
    entry: pathFrom(project.root, file),
    args,
    cwd: pathFrom(project.root, launch.cwd),
    nodeOptions: nodeOptionsOf(launch),
    variables: { ...variablesOf(starts, project), ...zoneVariableOf(launch) },
    ports: portsOf(starts),
    peers: distinctPeers(peersOf(starts)),
    commands: Object.fromEntries(starts.flatMap(({ commands }) => [...commands])),
  };
  return isNextDev(file) ? builtNext(program, starts) : program;
}

const isNextDev = (entry: string): boolean =>
  resolve(entry).endsWith("/next/dist/server/lib/start-server.js");

/**
 * Drops two artifacts of `next dev`: its `.next` files, which would hide those of `next build`, and its npm
 * version check.
 */
export function withoutCompiler(seen: SeenProcess): SeenProcess {
  if (!isNextDev(seen.launch?.argv[0] ?? "")) return seen;
  return {
    ...seen,
    files: seen.files.filter(({ path }) => !resolve(path).includes("/.next/")),
    calls: seen.calls.filter(({ url }) => !url.startsWith("https://registry.npmjs.org/-/")),
  };
}

/**
 * Replaces `next dev` with `next start`, which serves the same app. The dev server also compiles, and needs
 * its parent's settings.
 */
function builtNext(program: RecordedProgram, starts: Starts): RecordedProgram {
  const isOfDevServer = (name: string): boolean => /^(?:_*NEXT_(?!PUBLIC)|TURBOPACK|NODE_ENV)/.test(name);
  const variables = filterFields(program.variables, (_, name) => !isOfDevServer(name));
  const port = servedBy(starts).at(-1)?.port ?? program.ports[0];
  return { ...program, entry: "next", args: ["start", "--port", String(port)], variables };
}

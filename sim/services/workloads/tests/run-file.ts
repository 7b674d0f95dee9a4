/**
 * Runs a test file once, in a new thread on the client machine, so that each run gets fresh modules and
 * connections.
 */
import { stripVTControlCharacters } from "node:util";
import { createEnvironment, type Environment } from "../../nodejs/process/environment.ts";
import type { LoadSettings, Modules } from "../../nodejs/program/module-access.ts";
import { ownPlace } from "../../nodejs/program/places.ts";
import { startChild } from "../../nodejs/workers/child.ts";
import { createThreadMachine } from "../../nodejs/workers/thread-timers.ts";
import { shortened } from "../../../engine/text/shortened.ts";
import type { Client } from "../generated-workload.ts";
import { type RequestWatch, routeRequests } from "./route-requests.ts";
import { runSuite } from "./run-suite.ts";
import { projectOf, readConfig, type RunnerConfig } from "./runner-config.ts";
import { addCommonNames, runnerModules } from "./runner-modules.ts";
import { createCollector, type Runner } from "./suite.ts";
import { fromHere, portablePath } from "../../nodejs/host/paths.ts";

export interface TestFile {
  /** The file name as the user wrote it. */
  readonly name: string;
  readonly path: string;
  readonly runner: Runner;
  /** The files from the `setup` option, which replace the setup files in the runner's configuration. */
  readonly setup: readonly string[] | undefined;
  readonly configPath: string | undefined;
  readonly config: RunnerConfig;
  readonly loading: LoadSettings;
}

export interface FileOptions {
  readonly service: URL;
  readonly env: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
  /** If true, using an API that is not simulated fails only this file, not the whole run. */
  readonly failsAlone?: boolean;
  /** The minimum timeout for a test or a hook. */
  readonly timeoutMs: number;
  /** Return true to stop running the file after this result. */
  readonly stopsAt?: (result: TestResult, index: number) => boolean;
  /** Interrupts each test after this many writes and skips all cleanup, to leave data behind as faults do. */
  readonly interruptsAfter?: number;
  readonly onExchange?: RequestWatch["onExchange"];
}

export interface TestResult {
  readonly name: string;
  readonly error: string | undefined;
  readonly isTimeout: boolean;
  readonly writes: number;
  /** Each request with its status, such as `POST /notes: 500`. */
  readonly answers: readonly string[];
}

export interface FileResult {
  readonly tests: readonly TestResult[];
  /** The error that stopped the file early, if any. */
  readonly error: string | undefined;
  /** `process.env` after the first test. */
  readonly env: Environment;
}

/** Matches environment variables that may select a database. */
export const STORAGE_VARIABLE =
  /^(?:NODE|APP)_ENV$|^PG[A-Z]+$|(?:^|_)(?:DB\w*|DATABASE|POSTGRES\w*|\w*SQL\w*|MARIADB|MONGO\w*|REDIS|VALKEY)(?:_|$)/;

const ERROR_LENGTH_MAX = 300;

class TestTimeout extends Error {}

interface Thread {
  readonly file: string;
  readonly env: Environment;
  readonly folder?: string;
  readonly failsAlone: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Runs `work` in a new simulated thread. Resolves with the error that ended the thread, if any. */
function inThread(
  { instance }: Client,
  { file, env, folder, failsAlone, signal }: Thread,
  work: (modules: Modules, stop: () => void, isDone: () => boolean) => Promise<void>,
): Promise<string | undefined> {
  return new Promise((resolve) => {
    let isDone = false;
    const stop = (): void => {
      isDone = true;
      child.exit(0);
    };
    const child = startChild(instance, {
      machine: createThreadMachine(instance),
      isThread: true,
      failsAlone,
      file,
      args: [],
      execArgv: [],
      env,
      divert: () => false,
      async start(modules) {
        await work(modules, stop, () => isDone);
        stop();
        return {};
      },
      ended({ error, code }) {
        signal?.removeEventListener("abort", stop);
        resolve(isDone ? undefined : errorText(error ?? `it exited with code ${code}`));
      },
    });
    if (folder !== undefined) child.instance.folder = folder;
    signal?.addEventListener("abort", stop);
  });
}

/**
 * Loads the runner configuration for a test file. On failure, returns the file unchanged along with the
 * error.
 */
export async function configured(
  client: Client,
  file: TestFile,
  env: FileOptions["env"],
): Promise<{ readonly file: TestFile; readonly error: string | undefined }> {
  const { configPath, runner } = file;
  if (configPath === undefined) return { file, error: undefined };
  let { config } = file;
  const thread = {
    file: configPath,
    env: createEnvironment(env),
    folder: projectOf(configPath),
    failsAlone: true,
  };
  const error = await inThread(client, thread, async (modules) => {
    addCommonNames(modules);
    config = await readConfig(modules, configPath, runner);
  });
  return { file: { ...file, config }, error };
}

export async function runFile(client: Client, file: TestFile, options: FileOptions): Promise<FileResult> {
  const tests: TestResult[] = [];
  // Ignore the configuration's database variables, since the tests must use the same database as the service.
  const added = Object.entries(file.config.env).filter(([name]) => !STORAGE_VARIABLE.test(name));
  const env = createEnvironment({ ...Object.fromEntries(added), ...options.env });
  let seen: Environment | undefined;
  const error = await inThread(
    client,
    { file: file.path, env, failsAlone: options.failsAlone, signal: options.signal },
    (modules, stop, isDone) =>
      runTests(modules, file, options, (result) => {
        if (isDone()) return;
        seen ??= { ...env };
        tests.push(result);
        if (options.stopsAt?.(result, tests.length - 1) === true) stop();
      }),
  );
  return { tests, error, env: seen ?? env };
}

async function runTests(
  modules: Modules,
  file: TestFile,
  options: FileOptions,
  report: (result: TestResult) => void,
): Promise<void> {
  const { path, runner, config, setup = config.setup, loading } = file;
  const { aliasesOf, resets } = config;
  const { service, interruptsAfter } = options;
  const own = modules.global as unknown as typeof globalThis;
  let usualMs = config.timeoutMs ?? (runner === "node" ? 30_000 : 5000);
  let isInTest = false;
  let writes = 0;
  let answers: string[] = [];
  const { api, collected } = createCollector(runner);
  const { given, globals, context, meta, begin, errors } = await runnerModules(runner, {
    file: path,
    modules,
    api,
    resets,
    setTimeoutMs: (ms) => (usualMs = ms),
  });
  Object.assign(own, globals);
  if (runner !== "node") addCommonNames(modules);
  routeRequests(modules, path, service, {
    sending(method) {
      if (interruptsAfter !== undefined && (method === "DELETE" || writes >= interruptsAfter)) return "drop";
      if (isInTest && method !== "GET") writes++;
      return writes === interruptsAfter ? "lose" : "send";
    },
    onExchange: options.onExchange,
    answered: (request, status) => void answers.push(`${request}: ${status ?? "no answer"}`),
  });
  for (const each of [...setup, path])
    await modules.runMain(each, { ...loading, given, aliasesOf, meta, isHarness: true });
  let fail: ((error: unknown) => void) | undefined;
  // An assertion that throws in a callback fails the running test.
  own.process.on("uncaughtException", (error) => fail?.(error));
  await runSuite(await collected(), {
    runner,
    context,
    skipsCleanup: interruptsAfter !== undefined,
    limit(work, timeoutMs = usualMs) {
      const ms = Math.min(600_000, Math.max(timeoutMs, options.timeoutMs));
      return new Promise((resolve, reject) => {
        const timer = own.setTimeout(() => reject(new TestTimeout(`it did not end within ${ms} ms`)), ms);
        fail = reject;
        void work.then(resolve, reject).finally(() => own.clearTimeout(timer));
      });
    },
    begin: (later) => begin?.(later),
    errors: () => errors?.() ?? [],
    inTest: (isInside) => void (isInTest = isInside),
    ended(name, thrown) {
      report({
        name,
        error: thrown.length === 0 ? undefined : errorText(thrown[0]),
        isTimeout: thrown[0] instanceof TestTimeout,
        writes,
        answers,
      });
      [writes, answers] = [0, []];
    },
  });
}

function errorText(error: unknown): string {
  const { message = String(error), stack = "" } = Object(error) as Partial<Error>;
  const place =
    error instanceof TestTimeout ? undefined : ownPlace(stack.replaceAll(/\n +at .*\/node_modules\/.*/g, ""));
  const line = stripVTControlCharacters(fromHere(message)).replaceAll(/\s+/g, " ").trim();
  return (
    shortened(line, ERROR_LENGTH_MAX) + (place === undefined ? "" : ` at ${fromHere(portablePath(place))}`)
  );
}

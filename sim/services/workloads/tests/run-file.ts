/** Runs a test file once, in a new thread on the machine of the clients. So its modules and connections are new each time. */
import { stripVTControlCharacters } from "node:util";
import { createEnvironment } from "../../nodejs/process/environment.ts";
import { commandFolder } from "../../nodejs/process/process-replacements.ts";
import type { LoadSettings, Modules } from "../../nodejs/program/modules.ts";
import { ownPlace } from "../../nodejs/program/places.ts";
import { startChild } from "../../nodejs/workers/child.ts";
import { createThreadMachine } from "../../nodejs/workers/thread-timers.ts";
import { shortened } from "../../../engine/text/shortened.ts";
import type { Client } from "../generated-workload.ts";
import { routeRequests } from "./route-requests.ts";
import { runSuite } from "./run-suite.ts";
import { runnerModules } from "./runner-modules.ts";
import { createCollector, type Runner } from "./suite.ts";

export interface TestFile {
  /** As the user has written it. */
  readonly name: string;
  readonly path: string;
  readonly runner: Runner;
  readonly setup: readonly string[];
  readonly loading: LoadSettings;
}

export interface FileOptions {
  readonly service: URL;
  readonly env: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
  /** The least time that a test or a hook gets. */
  readonly timeoutMs: number;
  /** Ends the file at this result. */
  readonly stopsAt?: (result: TestResult, index: number) => boolean;
  /** Leaves data behind, as faults do: each test is cut off after so many writes, and nothing is deleted or cleaned up. */
  readonly interruptsAfter?: number;
}

export interface TestResult {
  readonly name: string;
  readonly error: string | undefined;
  readonly isTimeout: boolean;
  readonly writes: number;
  /** Such as `POST /notes: 500`. */
  readonly answers: readonly string[];
}

export interface FileResult {
  readonly tests: readonly TestResult[];
  /** Why the file has not run to its end. */
  readonly error: string | undefined;
}

const ERROR_LENGTH_MAX = 300;

class TestTimeout extends Error {}

export function runFile({ instance }: Client, file: TestFile, options: FileOptions): Promise<FileResult> {
  const tests: TestResult[] = [];
  return new Promise((resolve) => {
    let isDone = false;
    const stop = (): void => {
      isDone = true;
      child.exit(0);
    };
    const child = startChild(instance, {
      machine: createThreadMachine(instance),
      isThread: true,
      file: file.path,
      args: [],
      execArgv: [],
      env: createEnvironment(options.env),
      divert: () => false,
      async start(modules) {
        await runTests(modules, file, options, (result) => {
          if (isDone) return;
          tests.push(result);
          if (options.stopsAt?.(result, tests.length - 1) === true) stop();
        });
        stop();
        return {};
      },
      ended({ error, code }) {
        options.signal?.removeEventListener("abort", stop);
        resolve({ tests, error: isDone ? undefined : errorText(error ?? `it exited with code ${code}`) });
      },
    });
    options.signal?.addEventListener("abort", stop);
  });
}

async function runTests(
  modules: Modules,
  file: TestFile,
  options: FileOptions,
  report: (result: TestResult) => void,
): Promise<void> {
  const { path, runner, setup, loading } = file;
  const { service, interruptsAfter } = options;
  const own = modules.global as unknown as typeof globalThis;
  let usualMs = runner === "node" ? 30_000 : 5000;
  let isInTest = false;
  let writes = 0;
  let answers: string[] = [];
  const { api, collected } = createCollector(runner);
  const { given, globals, context } = await runnerModules(runner, path, modules, api, (ms) => (usualMs = ms));
  Object.assign(own, globals);
  routeRequests(modules, path, service, {
    sending(method) {
      if (interruptsAfter !== undefined && (method === "DELETE" || writes >= interruptsAfter)) return "drop";
      if (isInTest && method !== "GET") writes++;
      return writes === interruptsAfter ? "lose" : "send";
    },
    answered: (request, status) => void answers.push(`${request}: ${status ?? "no answer"}`),
  });
  for (const each of [...setup, path]) await modules.runMain(each, { ...loading, given, isHarness: true });
  let fail: ((error: unknown) => void) | undefined;
  // An assertion in a callback fails the test that is running.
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
    inTest: (isInside) => void (isInTest = isInside),
    ended(name, errors) {
      report({
        name,
        error: errors.length === 0 ? undefined : errorText(errors[0]),
        isTimeout: errors[0] instanceof TestTimeout,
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
  const here = (text: string): string => text.replaceAll(`${commandFolder()}/`, "");
  const line = stripVTControlCharacters(here(message)).replaceAll(/\s+/g, " ").trim();
  return shortened(line, ERROR_LENGTH_MAX) + (place === undefined ? "" : ` at ${here(place)}`);
}

/** Creates the `process` object that a simulated program sees. */
import { EventEmitter } from "node:events";
import fs from "node:fs";
import { isBuiltin } from "node:module";
import { resolve } from "node:path/posix";
import { Readable } from "node:stream";
import { MachineStopped } from "../../../engine/world/machines/hooks.ts";
import { Folder } from "../../../engine/world/disks/file-tree.ts";
import { codedError } from "../coded-error.ts";
import { createDlopen } from "../addons/dlopen.ts";
import { fileError, type FileProblem } from "../files/file-error.ts";
import { createTreeWalk } from "../files/tree-walk.ts";
import { harmlessBinding } from "../internals.ts";
import { nextTurn, type ProgramInstance } from "../program-instance.ts";
import { createHrtime } from "../../../engine/nodejs/performance.ts";
import { refusal } from "../unsimulated-error.ts";
import { refusedFunctions } from "../unsimulated-functions.ts";
import type { EndOfProgram } from "./ending.ts";
import { createLoadEnvFile } from "./environment.ts";
import { identity } from "./identity.ts";
import { createKill } from "./kill.ts";
import type { ProgramOutput } from "./output.ts";
import { usage } from "../../../engine/nodejs/usage.ts";
import { createReport } from "./report.ts";
import { createFinalization } from "../web/collected.ts";
import { createEmitWarning, createWarningWriter } from "./warnings.ts";
import { MACHINE } from "../host/binaries.ts";
import { simulatedPath } from "../host/paths.ts";
import type { ExitCode, ProgramProcess } from "./program-process.ts";

export interface ProcessOptions {
  readonly file: string;
  readonly args: readonly string[];
  readonly output: ProgramOutput;
  readonly end: EndOfProgram;
}

type Capture = (error: unknown) => void;

/** The range of simulated process IDs, which is within Linux's default limit. */
const PIDS = { first: 300, count: 32_000 };

/** The properties that are copied from the real `process`, because they depend only on the Node version. */
const SAME = ["version", "versions", "release", "config", "features", "allowedNodeEnvironmentFlags"] as const;

/**
 * The callbacks set with `setUncaughtExceptionCaptureCallback`, which receive uncaught errors instead of the
 * listeners.
 */
const captures = new WeakMap<ProgramProcess, Capture>();

export const captureOf = (owner: ProgramProcess): Capture | undefined => captures.get(owner);

export function createProcess(instance: ProgramInstance, options: ProcessOptions): ProgramProcess {
  const { file, args, output, end } = options;
  const execPath = simulatedPath(process.execPath);
  const bornMs = instance.watch.now().monoMs;
  const pid = PIDS.first + Math.floor(instance.machine.random() * PIDS.count);
  const own = new (class process extends EventEmitter {})() as ProgramProcess;
  defineExitCode(own);

  Object.defineProperty(own, Symbol.toStringTag, { value: "process", configurable: true });
  Object.assign(own, {
    ...Object.fromEntries(SAME.map((name) => [name, process[name]])),
    ...MACHINE,
    execPath,
    ...usage,
    ...createFolderAndUmask(instance),
    title: "node",
    pid,
    ppid: 1,
    argv: [execPath, file, ...args],
    argv0: "node",
    execArgv: [],
    env: instance.env,
    debugPort: 9229,
    domain: null,
    moduleLoadList: [],
    _exiting: false,
    stdin: Object.assign(Readable.from([], { objectMode: false }), { fd: 0 }),
    stdout: output.stdout,
    stderr: output.stderr,
    report: createReport(),
    ...("finalization" in process && { finalization: createFinalization(own) }),
    ...identity,
    // As in Node, `nextTick` does nothing once the program is exiting.
    nextTick(work: () => void, ...given: readonly unknown[]) {
      if (!own._exiting || typeof work !== "function") process.nextTick(work, ...given);
    },
    hrtime: createHrtime(() => instance.identity.uptimeMs + instance.watch.look().monoMs),
    uptime: () => (instance.watch.look().monoMs - bornMs) / 1000,
    emitWarning: createEmitWarning(own),
    exit(...given: readonly [code?: ExitCode]) {
      if (given.length > 0) own.exitCode = given[0];
      if (!own._exiting) {
        own._exiting = true;
        own.emit("exit", own.exitCode || 0);
      }
      own.reallyExit(own.exitCode || 0);
    },
    reallyExit(given: ExitCode) {
      const code = Number(given ?? 0);
      end.exit(code);
      throw new MachineStopped(`${instance.machine.id} has exited with code ${code}`);
    },
    abort() {
      end.abort();
      throw new MachineStopped(`${instance.machine.id} has aborted`);
    },
    kill: createKill(pid, (signal) => void nextTurn(instance, () => end.signal(signal))),
    setUncaughtExceptionCaptureCallback(capture: Capture | null) {
      const isUsual = capture === null || (typeof capture === "function" && !captures.has(own));
      if (!isUsual) throw captureError(capture);
      if (capture === null) captures.delete(own);
      else captures.set(own, capture);
    },
    hasUncaughtExceptionCaptureCallback: () => captures.has(own),
    getBuiltinModule(name: string) {
      // Let Node throw its own error for a name that is not a string.
      if (typeof name !== "string") process.getBuiltinModule(name);
      return isBuiltin(name) ? instance.builtIn(name) : undefined;
    },
    _getActiveHandles: () => [...instance.connections].map(({ owner }) => owner),
    _getActiveRequests: () => [],
    getActiveResourcesInfo: () =>
      [...instance.held].flatMap(([kind, count]) => Array.from({ length: count }, () => kind)),
    sourceMapsEnabled: false,
    setSourceMapsEnabled(isEnabled: boolean) {
      // Let Node reject a non-boolean. The setting has no effect, because stack traces always show source
      // positions.
      if (typeof isEnabled !== "boolean") setSourceMaps(isEnabled);
      (own as { sourceMapsEnabled?: boolean }).sourceMapsEnabled = isEnabled;
    },
    loadEnvFile: createLoadEnvFile(instance),
    binding: (name: string) =>
      harmlessBinding(name) ??
      new Proxy({}, { get: (_, property) => refusal(`process.binding("${name}").${String(property)}`) }),
    dlopen: createDlopen(instance),
    openStdin: () => (own as unknown as NodeJS.Process).stdin.resume(),
    ...("ref" in process && { ref: calling("ref"), unref: calling("unref") }),
    ...refusedFunctions("process", process),
  });
  own.on("warning", createWarningWriter(own));
  return own;
}

const calling =
  (name: string) =>
  (given: unknown): void => {
    const methods = Object(given) as Record<PropertyKey, unknown>;
    const method = methods[Symbol.for(`nodejs.${name}`)] ?? methods[name];
    if (typeof method === "function") method.call(given);
  };

function defineExitCode(owner: ProgramProcess): void {
  let exitCode: ExitCode;
  Object.defineProperty(owner, "exitCode", {
    get: () => exitCode,
    set(code: ExitCode) {
      const number = typeof code === "string" && code !== "" ? Number(code) : code;
      // Let Node throw its own error for an invalid exit code.
      if (code !== null && code !== undefined && !Number.isInteger(number)) process.exitCode = code;
      exitCode = code;
    },
    enumerable: true,
  });
}

const setSourceMaps = process.setSourceMapsEnabled.bind(process);
const setCapture = process.setUncaughtExceptionCaptureCallback.bind(process);

function captureError(capture: unknown): Error {
  // Let Node throw its own error for a callback that is not a function.
  if (typeof capture !== "function") setCapture(capture as null);
  const message = "process.setupUncaughtExceptionCapture() was called while a capture callback was active";
  return codedError("ERR_UNCAUGHT_EXCEPTION_CAPTURE_ALREADY_SET", message);
}

const MASK_MAX = 0o777;

/**
 * Throws Node's error for an invalid mask. It borrows the error from `chmod`, because a thread may not set
 * the real umask.
 */
function throwInvalidMask(given: number | string): void {
  try {
    fs.chmodSync("", given);
  } catch (error) {
    (error as Error).message = (error as Error).message.replace("mode", "mask");
    throw error;
  }
}

function createFolderAndUmask(instance: ProgramInstance) {
  return {
    cwd: () => instance.folder,

    chdir(given: string): void {
      // Let Node throw its own error for a path that is not a string.
      if (typeof given !== "string") process.chdir(given);
      const place = createTreeWalk(instance).find(given);
      const fail = (problem: FileProblem): Error => fileError(problem, "chdir", instance.folder, given);
      if (typeof place === "string") throw fail(place);
      if (!(place.entry instanceof Folder)) throw fail(place.entry === null ? "ENOENT" : "ENOTDIR");
      instance.folder = resolve(instance.folder, given);
    },

    umask(given?: number | string): number {
      const before = instance.umask;
      if (given === undefined) return before;
      const mask = typeof given === "string" && /^[0-7]+$/.test(given) ? Number.parseInt(given, 8) : given;
      if (typeof mask !== "number" || !Number.isInteger(mask) || mask < 0) throwInvalidMask(given);
      instance.umask = (mask as number) & MASK_MAX;
      return before;
    },
  };
}

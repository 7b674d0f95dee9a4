/**
 * One instance of a Node.js program on a machine, from its start to its exit or crash.
 *
 * Node's own code, which all instances share, has to know whose work it does. Whatever happens between two events was caused by
 * the first of them, so it is enough to note whose event began last.
 */
import { AsyncResource } from "node:async_hooks";
import type fs from "node:fs";
import type { Socket } from "node:net";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import type { Socket as Connection } from "../../engine/world/sockets/port.ts";
import type { MachineIdentity } from "./machine-identity.ts";
import type { Addressing } from "./net/addressing.ts";
import type { Ending, EndOfProgram } from "./process/ending.ts";
import type { Watch } from "./time/watch.ts";
import type { Modules } from "./program/module-access.ts";
import type { Assertion, AssertionKind, AssertionSink } from "../../engine/contract/program-reports.ts";

/** Sees what a program writes to its TCP connections. */
export type WriteListener = (bytes: Uint8Array, connection: Connection) => void;

/** Takes the reports of `cache-sim/assert`, and those that the simulator makes for the program. */
export interface ReportSink extends AssertionSink {
  report(
    kind: AssertionKind,
    message: string,
    status: Assertion["status"],
    details?: unknown,
    locate?: () => string | undefined,
  ): void;
}

export interface ProgramInstance {
  readonly machine: MachineEnv;
  readonly identity: MachineIdentity;
  /** The instance that has started this thread or cluster worker. */
  readonly parent: ProgramInstance | null;
  /** Itself, unless it is a worker thread. */
  readonly mainThread: ProgramInstance;
  /** For `workers/child.ts`. */
  startChild(options: ChildOptions): ProgramInstance & { readonly end: EndOfProgram; release(): void };
  readonly isOver: boolean;
  readonly watch: Watch;
  readonly reporter: ReportSink;
  /** What the program finds in `process.env`, and may change. */
  readonly env: Record<string, string | undefined>;
  readonly addressing?: Addressing | undefined;
  /** Where the program is, and where it was started. */
  readonly homes: readonly string[];
  /** Folders that the machine has from the start, though this computer may not. */
  readonly folders: readonly string[];
  readonly commands?: ((line: string) => string | undefined) | undefined;
  readonly onWrite?: WriteListener | undefined;
  /** False in plans without the rule `idle-sleep`. */
  readonly sleepsWhenIdle: boolean;
  /** Where it works: paths begin here. It may go elsewhere. */
  folder: string;
  /** What others may not do with the files that it makes. */
  umask: number;
  /** One of Node's modules, as the program gets it. */
  builtIn(name: string): object;
  /** As `process.emitWarning`. */
  warn(warning: string | Error, ...rest: readonly unknown[]): void;
  /**
   * Runs a piece of the program's code that something from outside calls for; never once the instance is over.
   *
   * @param context in which asynchronous context (see `AsyncLocalStorage`); one of its own by default
   */
  enter(work: () => void, context?: AsyncResource): void;
  /** Connections that are open; what they have outside of JavaScript's memory is given back when the instance is over. */
  readonly connections: Set<{ readonly owner: Socket; letGo(): void }>;
  /** Ends the program for something that cannot be simulated, and reports where that was. */
  refuse(error: Error): never;
  /** Gives back what would outlive it, however it ends. */
  atEnd(work: () => void): void;
  /**
   * Something keeps the program from ending by itself: one more, or one less.
   *
   * @param kind as Node calls it
   */
  hold(count: 1 | -1, kind?: string): void;
  /** How many of each kind there are. */
  readonly held: ReadonlyMap<string, number>;
  /** Whether it would end now. */
  readonly isIdle: boolean;
}

export interface ChildOptions {
  /** If it uses what is not simulated, only it ends, and not its parent. */
  readonly failsAlone?: boolean | undefined;
  readonly machine: MachineEnv;
  readonly isThread: boolean;
  readonly file: string;
  /** Where it is started. Default: where the parent works. */
  readonly folder?: string;
  /** CommonJS to run in place of the file. */
  readonly text?: string;
  /** Code of the simulator to run in place of the file. */
  readonly start?: (modules: Modules) => Promise<object>;
  readonly args: readonly string[];
  /** Options of Node. Default: those of the parent. */
  readonly execArgv: readonly string[] | undefined;
  readonly env: ProgramInstance["env"];
  /** Sees its output first. Returns true for what is not to be printed. */
  readonly divert: (stream: "stdout" | "stderr", text: string) => boolean;
  readonly ended: (ending: Ending) => void;
}

export const fsOf = (instance: ProgramInstance): typeof fs => instance.builtIn("fs") as typeof fs;

/** The instance that the machine has started. */
export function rootOf(instance: ProgramInstance): ProgramInstance {
  return instance.parent === null ? instance : rootOf(instance.parent);
}

let running: ProgramInstance | null = null;

/** Whose work is being done; null outside of simulated programs. */
export function runningInstance(): ProgramInstance | null {
  return running;
}

export function setRunningInstance(instance: ProgramInstance | null): void {
  running = instance;
}

/**
 * Reports that something is closed. An operating system does so at the end of a turn, after what the program has put off until the
 * next one; until then the program does not end.
 */
export function emitClosed(instance: ProgramInstance, closed: () => void): void {
  instance.hold(1);
  const emit = (): void => {
    instance.hold(-1);
    closed();
  };
  nextTurn(instance, () => void nextTurn(instance, emit));
}

/**
 * Runs a piece of work in the next turn of the program's event loop, when all that is going on has settled.
 *
 * @returns calls it off
 */
export function nextTurn(instance: ProgramInstance, work: () => void): () => void {
  const { timers } = instance.machine;
  const context = new AsyncResource("Immediate");
  const timer = timers.start("mono", instance.watch.turnMs(), () => instance.enter(work, context));
  return () => timers.stop(timer);
}

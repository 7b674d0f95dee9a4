/**
 * Simulates the `Worker` class of `node:worker_threads`. Each thread is a separate program instance,
 * scheduled like any other.
 */
import { EventEmitter } from "node:events";
import { isAbsolute, resolve } from "node:path/posix";
import { Readable, Writable } from "node:stream";
import { type MessagePort, SHARE_ENV, Worker as RealWorker, type WorkerOptions } from "node:worker_threads";
import { codedError } from "../coded-error.ts";
import { Hold } from "../../../engine/nodejs/hold.ts";
import type { Ending } from "../process/ending.ts";
import { createEnvironment, type Environment } from "../process/environment.ts";
import { nextTurn, type ProgramInstance } from "../program-instance.ts";
import { refusal } from "../unsimulated-error.ts";
import { type Child, createOutputPipes, startChild } from "./child.ts";
import { createChannel, pack, receiveMessageOnPort, unpack } from "./ports.ts";
import { createThreadMachine } from "./thread-timers.ts";
import { pathOfUrl } from "../host/paths.ts";
import { memoized } from "../../../engine/kernel/collections.ts";

/** The per-thread values that `node:worker_threads` exposes. */
interface Thread {
  readonly threadId: number;
  readonly parentPort: MessagePort | null;
  readonly workerData: unknown;
  readonly environmentData: Map<unknown, unknown>;
}

const threads = new WeakMap<ProgramInstance, Thread>();
const lastIds = new WeakMap<ProgramInstance, number>();

export function threadOf(instance: ProgramInstance): Thread {
  return memoized(threads, instance, () => ({
    threadId: 0,
    parentPort: null,
    workerData: null,
    environmentData: new Map(),
  }));
}

const MEASURES = ["cpuUsage", "getHeapSnapshot", "getHeapStatistics", "startCpuProfile", "startHeapProfile"];

export class Worker extends EventEmitter {
  static {
    const hint = "it measures a real thread; profile the program outside the simulator";
    for (const name of MEASURES.filter((each) => each in RealWorker.prototype))
      Reflect.set(this.prototype, name, refusal(`worker.${name}`, undefined, hint));
  }

  threadId: number;
  readonly stdin: Writable | null;
  readonly stdout: Readable;
  readonly stderr: Readable;
  readonly resourceLimits: object;
  readonly performance = { eventLoopUtilization: () => ({ idle: 0, active: 0, utilization: 0 }) };
  readonly #child: Child;
  readonly #port: MessagePort;
  readonly #hold: Hold;
  #isOnline = false;

  constructor(parent: ProgramInstance, source: string | URL, options: WorkerOptions = {}) {
    super();
    const { mainThread } = parent;
    const code = codeOf(parent, source, options);
    const data = pack(options.workerData, options.transferList);
    const pipes = createOutputPipes(parent, options);
    this.threadId = (lastIds.get(mainThread) ?? 0) + 1;
    lastIds.set(mainThread, this.threadId);
    this.resourceLimits = { ...options.resourceLimits };
    this.stdout = pipes.stdout;
    this.stderr = pipes.stderr;
    this.#child = startChild(parent, {
      ...code,
      machine: createThreadMachine(mainThread),
      isThread: true,
      args: options.argv?.map(String) ?? [],
      execArgv: options.execArgv,
      env: environmentOf(parent, options),
      divert: pipes.divert,
      ended: (ending) => this.#ended(parent, ending),
    });
    const { instance, process } = this.#child;
    const { port1, port2 } = createChannel(parent, instance);
    threads.set(instance, {
      threadId: this.threadId,
      parentPort: port2,
      workerData: unpack(instance, data),
      environmentData: structuredClone(threadOf(parent).environmentData),
    });
    const main = mainThread.builtIn("process") as NodeJS.Process;
    Object.assign(process, { pid: main.pid, kill: main.kill.bind(main), uptime: main.uptime.bind(main) });
    this.stdin = options.stdin === true ? inputOf(this.#child) : null;
    this.#port = port1.on("message", (message) => this.emit("message", message));
    port1.unref();
    this.#hold = new Hold(parent, "MessagePort");
    this.#hold.begin();
    nextTurn(parent, () => {
      (parent.builtIn("process") as EventEmitter).emit("worker", this);
      this.#isOnline = true;
      this.emit("online");
    });
  }

  postMessage(...message: Parameters<MessagePort["postMessage"]>): void {
    this.#port.postMessage(...message);
  }

  async terminate(): Promise<number | undefined> {
    if (this.threadId === -1) return undefined;
    this.ref();
    this.#child.exit(this.#isOnline ? 1 : 0);
    return new Promise((ended) => void this.once("exit", ended));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.terminate();
  }

  ref(): void {
    this.#hold.hasRef = true;
  }

  unref(): void {
    this.#hold.hasRef = false;
  }

  #ended(parent: ProgramInstance, { code, error }: Ending): void {
    for (let last; (last = receiveMessageOnPort(this.#port)) !== undefined;)
      this.emit("message", last.message);
    this.stdout.push(null);
    this.stderr.push(null);
    // Emit `exit` one turn after `error`, so that code that awaits the error can still add an `exit`
    // listener.
    nextTurn(parent, () => {
      this.#hold.end();
      this.threadId = -1;
      this.emit("exit", code ?? 1);
    });
    if (error !== undefined) this.emit("error", error);
  }
}

function codeOf(
  { folder }: ProgramInstance,
  source: string | URL,
  options: WorkerOptions,
): { file: string; text?: string } {
  const file = resolve(folder, "[worker eval]");
  if (options.eval === true) return { file, text: String(source) };
  if (typeof source !== "string") {
    return source.protocol === "data:"
      ? { file, text: `import(${JSON.stringify(source.href)})` }
      : { file: pathOfUrl(source) };
  }
  if (isAbsolute(source) || /^\.\.?\//.test(source)) return { file: resolve(folder, source) };
  const message = `The worker script or module filename must be an absolute path or a relative path starting with './' or '../'. Received "${source}"`;
  throw codedError("ERR_WORKER_PATH", message, TypeError);
}

function environmentOf(parent: ProgramInstance, { env }: WorkerOptions): Environment {
  const own = env === SHARE_ENV ? parent.env : Object.assign(createEnvironment({}), env ?? parent.env);
  // Make idle piscina and tinypool workers wait for messages. Otherwise they would block in `Atomics.wait`.
  own["PISCINA_DISABLE_ATOMICS"] = "1";
  return own;
}

function inputOf({ instance, process }: Child): Writable {
  const hold = new Hold(instance, "MessagePort");
  const stdin = new Readable({ read: () => hold.begin() }).on("close", () => hold.end());
  Object.assign(process, { stdin });
  const send = (chunk: Buffer | null, done: () => void): void => {
    nextTurn(instance, () => stdin.push(chunk));
    done();
  };
  return new Writable({
    write: (chunk: Buffer, _encoding, done) => send(Buffer.from(chunk), done),
    final: (done) => send(null, done),
  });
}

/**
 * Controls an installed server's process. The server runs only during `step`, and only `step` advances its
 * clock.
 */
import { spawnSync } from "node:child_process";
import { readFileSync, realpathSync } from "node:fs";
import { constants } from "node:os";
import { join, resolve } from "node:path";
import { cached } from "../../../engine/files/disk-cache.ts";
import { isFull, noteFullDisk, saysDiskIsFull } from "../../../engine/files/full-disk.ts";
import { type Overrun, overrunOf } from "../../../engine/threads/run-limit.ts";
import { noteUnknownInput } from "../../nodejs/files/inputs.ts";
import { BackendError } from "../backend-error.ts";
import { Controller, inServersFolder, type Message, OWNER, serversFolder } from "./controller.ts";
import { DataFolder, readServerFiles, type ServerFiles, writeServerFiles } from "./data-folder.ts";
import type { InstalledServer, Role, ServerPaths } from "./installed-server.ts";
import { LIBRARY } from "./native-build.ts";
import { noteServerInput } from "./server-inputs.ts";
import { findProgram, versionOf } from "./software.ts";
import { createStepMeter } from "./step-meter.ts";
import type { ServerConnection } from "./connection.ts";

/** The other end of one of the server's connections. */
export interface ConnectionListener {
  data(bytes: Buffer): void;
  closed(): void;
}

/** The value of the server's monotonic clock at startup. */
const UPTIME_US = 1_000_000_000;
/** The longest virtual time to wait for the server to start, stop or respond. */
const WAIT_US_MAX = 600_000_000;
/** The CPU time limit for one step. It is higher during preparation, since restoring a dump can be slow. */
const STEP_S_MAX = { running: 60, preparing: 1800 };
/** The real-time limit for initializing the data folder. That takes seconds, unless the disk fills up. */
const INITIALIZE_MS_MAX = 600_000;
const LOG_LINES = 4;
const NO_ROOM: ReadonlySet<number> = new Set([constants.errno.ENOSPC, constants.errno.EDQUOT]);

export class ServerProcess {
  readonly server: InstalledServer;
  readonly data: DataFolder;
  monoUs = UPTIME_US;
  /** When the server's next timer expires, on its monotonic clock. */
  deadlineUs = Infinity;
  /** Like `deadlineUs`, but only for the threads that read from clients. */
  servingDeadlineUs = Infinity;
  exitCode: number | null = null;
  /** Incremented on any traffic over the server's connections, and when the server exits. */
  trafficCount = 0;
  /** Called when the server opens an outgoing connection. If null, the connection is rejected. */
  onDial: ((id: number, host: string, port: number) => ConnectionListener) | null = null;
  private wallUs = 0;
  private frozenAtUs = 0;
  private hasBeenReady = false;
  private stepSMax = STEP_S_MAX.running;
  private connectionCount = 0;
  private readonly controller: Controller;
  private readonly paths: ServerPaths;
  private readonly peers = new Map<number, ConnectionListener>();
  private readonly readPaths = new Set<string>();

  /** @param data the data folder, by default a temporary one */
  constructor(server: InstalledServer, data?: string) {
    const program = findProgram(server.software);
    this.server = server;
    this.controller = inServersFolder(() => new Controller());
    const { folder } = this.controller;
    this.data = inServersFolder(() => new DataFolder(data ?? join(folder, "data")));
    this.paths = { program, data: this.data.path, socket: join(folder, server.socketName ?? "socket") };
  }

  initialize(): void {
    const [command, ...args] = this.server.initialize?.(this.paths) ?? [];
    if (command === undefined) return;
    const { folder } = this.controller;
    const { data, program } = this.paths;
    let isFilled = false;
    const fill = (): ServerFiles => {
      if (isFull(folder, this.server.initialBytes)) throw noteFullDisk(serversFolder());
      const options = { ...OWNER, cwd: folder, env: this.environment(), timeout: INITIALIZE_MS_MAX };
      const { status, error, stdout, stderr } = spawnSync(command, args, { ...options, encoding: "utf8" });
      if (saysDiskIsFull(`${stdout}${stderr}`)) throw noteFullDisk(serversFolder());
      if (status !== 0)
        throw new BackendError(`${command} has failed: ${error?.message ?? lastLines(stderr || stdout)}`);
      isFilled = true;
      return readServerFiles(data);
    };
    const key = ["empty server", versionOf(program), command, args.map((each) => each.replace(data, ""))];
    const files = inServersFolder(() => cached(key, fill, { isOfTool: true }));
    if (!isFilled) inServersFolder(() => writeServerFiles(files, data));
  }

  /** Stops the server cleanly, advancing only its own clock until it has exited. */
  shutDown(): void {
    this.requestStop();
    this.runUntil("shut down", () => this.exitCode === 0);
  }

  /** Queues the server's start. The process begins to run at the next `step`. */
  start(role: Role, { seed, wallMs }: { readonly seed: number; readonly wallMs: number }): void {
    const { paths, controller } = this;
    const env = { ...this.environment(), LD_PRELOAD: join(controller.folder, LIBRARY) };
    const lists = [
      [paths.socket, paths.data],
      [paths.program, ...this.server.args(paths, role)],
      Object.entries(env).map((pair) => pair.join("=")),
    ];
    controller.send("start", seed, Buffer.from(lists.map((list) => `${list.join("\0")}\0\n\0`).join("")));
    this.monoUs = UPTIME_US;
    this.wallUs = Math.round(wallMs * 1000);
    this.exitCode = null;
    this.hasBeenReady = false;
    this.stepSMax = role.isPreparing === true ? STEP_S_MAX.preparing : STEP_S_MAX.running;
    this.connectionCount = 0;
  }

  /**
   * Turns the idle server into a template that `fork` copies. Returns false on failure. The server stops
   * running either way.
   */
  freeze(): boolean {
    this.frozenAtUs = this.monoUs;
    this.controller.send("freeze");
    this.step();
    return this.exitCode === null;
  }

  /** An alternative to `start`: forks the server that `freeze` saved. The fork is ready immediately. */
  fork(seed: number): void {
    this.controller.send("fork", seed);
    this.monoUs = this.frozenAtUs;
    this.exitCode = null;
    this.hasBeenReady = true;
    this.connectionCount = 0;
  }

  get isReady(): boolean {
    return (this.hasBeenReady ||= this.exitCode === null && this.server.readyLine.test(this.log()));
  }

  /** Sets the clocks, delivers what has been sent, and runs the server until all of its threads wait. */
  step(monoUs = this.monoUs, wallUs = this.wallUs + monoUs - this.monoUs): void {
    const { controller, stepSMax } = this;
    this.monoUs = monoUs;
    this.wallUs = wallUs;
    controller.send("run", 0, new Uint8Array(Float64Array.of(monoUs, wallUs).buffer));
    controller.flush();
    const messages: Message[] = [];
    let meter: ReturnType<typeof createStepMeter> | undefined;
    let overrun: Overrun | null = null;
    while (messages.at(-1)?.type !== "idle") {
      const message = controller.receive();
      messages.push(message);
      if (message.type !== "busy" || overrun !== null) continue;
      overrun = overrunOf((meter ??= createStepMeter())(message.id), stepSMax * 1000);
      if (overrun === null) continue;
      controller.send("kill");
      controller.flush();
    }
    if (overrun !== null) {
      throw new BackendError(
        `${this.server.software.name} has worked for ${overrun.limit} without waiting, the limit of cache-sim. Work takes no virtual time, ` +
          "so no time-out can end it: look for an endless query or script",
      );
    }
    for (const message of messages) this.handle(message);
    if (messages.some(({ type, id }) => type === "failed" && NO_ROOM.has(id)))
      throw noteFullDisk(serversFolder());
  }

  /**
   * Advances only the server's clock until `isDone`. @param goal the verb for the error message, such as
   * "start"
   */
  runUntil(goal: string, isDone: () => boolean): void {
    const limitUs = this.monoUs + WAIT_US_MAX;
    for (this.step(); !isDone(); this.step(this.deadlineUs)) {
      if (this.exitCode !== null || this.deadlineUs > limitUs)
        throw new BackendError(`${this.server.software.name} did not ${goal}: ${this.lastWords()}`);
    }
  }

  open(peer: ConnectionListener): number {
    const id = ++this.connectionCount;
    this.peers.set(id, peer);
    this.controller.send("open", id);
    return id;
  }

  send(type: "data" | "end" | "close", id: number, bytes?: Uint8Array): void {
    this.trafficCount++;
    if (type === "close") this.peers.delete(id);
    this.controller.send(type, id, bytes);
  }

  connect(): ServerConnection {
    const received: Buffer[] = [];
    let isClosed = false;
    const id = this.open({ data: (bytes) => received.push(bytes), closed: () => (isClosed = true) });
    return {
      ask: (bytes, isComplete = () => true) => {
        this.send("data", id, Buffer.from(bytes));
        this.runUntil("answer", () => isClosed || isComplete(Buffer.concat(received)));
        return Buffer.concat(received.splice(0));
      },
      isClosed: () => isClosed,
      close: () => this.send("close", id),
    };
  }

  /** Queues the stop signal. The server begins to shut down at the next `step`. */
  requestStop(): void {
    this.controller.send("signal", constants.signals[this.server.stopSignal]);
  }

  /** Kills the server, and returns once all of its processes are gone. Peers are not notified. */
  kill(): void {
    this.peers.clear();
    this.onDial = null;
    this.controller.send("kill");
    this.step();
  }

  lastWords(): string {
    return lastLines(this.log().replaceAll(this.controller.folder, "."));
  }

  private log(): string {
    return readFileSync(join(this.controller.folder, "log"), "utf8");
  }

  private environment(): Record<string, string> {
    const { PATH = "", LD_LIBRARY_PATH } = process.env;
    return {
      PATH,
      ...(LD_LIBRARY_PATH !== undefined && { LD_LIBRARY_PATH }),
      TZ: "UTC",
      LC_ALL: "C",
      ...this.server.env,
    };
  }

  private noteRead(given: string): void {
    if (given === "") return noteUnknownInput();
    if (this.readPaths.has(given)) return;
    this.readPaths.add(given);
    const path = resolve(this.data.path, given);
    const own = [this.data.path, this.controller.folder, realpathSync(this.controller.folder)];
    if (!own.some((folder) => `${path}/`.startsWith(`${folder}/`))) noteServerInput(path);
  }

  private handle({ type, id, body }: Message): void {
    if (type === "read") return this.noteRead(body.toString());
    if (type === "failed") return noteUnknownInput();
    if (type !== "idle" && type !== "synced" && type !== "busy") this.trafficCount++;
    if (type === "idle") {
      this.deadlineUs = body.readDoubleLE(0);
      this.servingDeadlineUs = body.readDoubleLE(8);
    } else if (type === "data") this.peers.get(id)?.data(body);
    else if (type === "synced") this.data.noteSync(body.toString(), id);
    else if (type === "exited") this.exitCode = id;
    else if (type === "close") {
      this.peers.get(id)?.closed();
      this.peers.delete(id);
    } else if (type === "dialed") {
      const [host = "", port] = body.toString().split(":");
      if (this.onDial === null) this.send("close", id);
      else this.peers.set(id, this.onDial(id, host, Number(port)));
    }
  }
}

export function lastLines(text: string): string {
  const lines = text.split("\n").map((line) => line.trim());
  return lines
    .filter((line) => line !== "")
    .slice(-LOG_LINES)
    .join("; ");
}

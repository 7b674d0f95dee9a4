/**
 * Three server machines and an operator's machine, in virtual time. They run the real code of `phyxius-cache`
 * on simulated disks and sockets. Each operation on a file and each request of a command is a step, at which
 * a test can inject a fault.
 */
import { basename } from "node:path";
import { Duplex } from "node:stream";
import { type Clock, createControlledClock, ms } from "@phyxius/clock";
import seedrandom from "seedrandom";
import { createSimulatedComputer } from "../../../sim/cache/adapter/simulated-computer.ts";
import { FileTree, Folder } from "../../../sim/engine/world/disks/file-tree.ts";
import { StoredFile } from "../../../sim/engine/world/disks/stored-file.ts";
import { messageOf } from "../../../src/base/errors.ts";
import type { Connection, Sockets } from "../../../src/cluster/sockets.ts";
import type { Platform } from "../../../src/command/platform.ts";
import type { Settings } from "../../../src/command/settings.ts";
import { startNode } from "../../../src/command/start-node.ts";
import type { Cache } from "../../../src/index.ts";
import { watchReadiness } from "../../../src/node/readiness.ts";
import { startServer } from "../../../src/server/index.ts";
import type { Computer, OpenFile } from "../../../src/storage/wal/file-system.ts";
import { createMemoryInternet } from "../../support/memory-sockets.ts";

export const NODES = ["n1", "n2", "n3"] as const;
export type NodeName = (typeof NODES)[number];
export type MachineName = NodeName | "admin";
export type Files = ReadonlyMap<string, StoredFile>;

export const FOLDER = "/data";
export const ADDRESSES = { n1: "10.0.0.1", n2: "10.0.0.2", n3: "10.0.0.3", admin: "10.0.0.9" };
export const START_MS = 1_800_000_000_000;
const RUN_MS_MAX = 900_000;
/** As in the systemd unit. */
const RESTART_MS = 2000;
/** Long enough for the other nodes to elect another leader. */
const OUTAGE_MS = 6000;
/** The files of the folder's lock, which belong to a process. */
const LOCK_FILE = /^(?:owner|socket)-/;

interface Process {
  readonly machine: MachineName;
  readonly platform: Platform;
  readonly sockets: Sockets;
  readonly ended: Promise<void>;
  end(): void;
}

interface Service {
  /** Null unless the node serves clients. */
  cache: Cache | null;
  /** What `/readyz` says, or the error with which the process has exited. Null if the node is ready. */
  problem: () => string | null;
  stop(): Promise<void>;
}

export class Site {
  readonly clock;
  /** Called just before each step. */
  onStep: (step: string) => void = () => {};
  onServing: (node: NodeName) => void = () => {};
  /** Limits for the next start of a node, which then evicts values to stay within them. */
  readonly recordsMax = new Map<NodeName, number>();
  /** Resolves when no node is cut off. */
  healed: Promise<void> = Promise.resolve();
  private readonly policy: string;
  private readonly random;
  private readonly internet;
  private readonly disks = new Map<MachineName, FileTree>();
  private readonly processes = new Set<Process>();
  /** The nodes that the operator has started and not stopped. */
  private readonly services = new Map<NodeName, Service>();

  constructor(policy: string, seed: string, startMs = START_MS) {
    this.policy = policy;
    this.clock = createControlledClock({ initialTime: startMs });
    this.random = seedrandom(seed);
    this.internet = createMemoryInternet(this.clock, () => 1 + Math.floor(this.random() * 3));
  }

  /** Advances the time until the script has ended. */
  async run<Result>(script: () => Promise<Result>): Promise<Result> {
    const endMs = this.clock.now().monoMs + RUN_MS_MAX;
    const state = { isDone: false };
    const result = script().finally(() => (state.isDone = true));
    result.catch(() => {});
    for (await this.clock.flush(); !state.isDone; await this.clock.flush()) {
      if (this.clock.now().monoMs > endMs || this.clock.getPendingTimerCount() === 0)
        throw new Error("the script does not end");
      this.clock.tick();
    }
    return result;
  }

  sleep(durationMs: number): Promise<void> {
    return this.clock.sleep(ms(durationMs));
  }

  settingsOf(name: NodeName): Settings {
    const members = NODES.map((node) => `${ADDRESSES[node]}:7400`);
    return { name, members, secret: "simulated", policy: this.policy, journal: FOLDER };
  }

  // Files.

  filesOf(machine: MachineName): Files {
    const entries = [...this.folderOf(machine).entries].filter(([name]) => !LOCK_FILE.test(name));
    return new Map(entries.flatMap(([name, file]) => (file instanceof StoredFile ? [[name, file]] : [])));
  }

  /** Replaces the whole content of the machine's folder. */
  putFiles(machine: MachineName, files: Files): void {
    const { entries } = this.folderOf(machine);
    const disk = this.diskOf(machine);
    entries.clear();
    for (const [name, file] of files) entries.set(name, file.copy());
    disk.replaceRoot(disk.root);
  }

  deleteFile(machine: MachineName, name: string): void {
    this.diskOf(machine).makeSafe();
    this.folderOf(machine).entries.delete(name);
  }

  private diskOf(machine: MachineName): FileTree {
    const disk = this.disks.get(machine) ?? new FileTree(() => this.clock.now().monoMs * 1000);
    this.disks.set(machine, disk);
    return disk;
  }

  private folderOf(machine: MachineName): Folder {
    const disk = this.diskOf(machine);
    const { entries } = disk.root;
    if (!entries.has(basename(FOLDER)))
      entries.set(basename(FOLDER), new Folder(false, disk.attributes(0o700, 0)));
    return entries.get(basename(FOLDER)) as Folder;
  }

  // Commands and services.

  /** Resolves to the command's output or error message, or to "killed". */
  command(machine: MachineName, run: (platform: Platform) => Promise<string>): Promise<string> {
    const process = this.spawn(machine);
    const output = run(process.platform).catch((error: unknown) => `error: ${messageOf(error)}`);
    return Promise.race([output, process.ended.then(() => "killed")]).finally(() => process.end());
  }

  cacheOf(node: NodeName): Cache | null {
    return this.services.get(node)?.cache ?? null;
  }

  problemOf(node: NodeName): string | null {
    const service = this.services.get(node);
    return service === undefined ? "the node is not running" : service.problem();
  }

  /** Like `systemctl start`: does nothing if the node runs, and starts it again whenever it exits. */
  start(node: NodeName): void {
    if (this.services.has(node)) return;
    const service: Service = { cache: null, problem: () => "the node is starting", stop: async () => {} };
    this.services.set(node, service);
    void (async () => {
      while (this.services.get(node) === service) await this.sleep(await this.runNode(node, service));
    })();
  }

  async stop(node: NodeName): Promise<void> {
    const service = this.services.get(node);
    this.services.delete(node);
    await service?.stop();
  }

  /**
   * Follows `runNode` of the command, without its signals and its HTTP server. Resolves to the time until the
   * next start.
   */
  private async runNode(node: NodeName, service: Service): Promise<number> {
    const process = this.spawn(node);
    const { platform, sockets } = process;
    const stopping = new AbortController();
    let pauseMs = OUTAGE_MS;
    const note = ({ code, message }: { code: string; message: string }): void => {
      if (code === "waiting" && service.cache === null) service.problem = () => message;
    };
    const recordsMax = this.recordsMax.get(node);
    const capacity = recordsMax === undefined ? {} : { eviction: "lru" as const, limits: { recordsMax } };
    const further = { ...capacity, signal: stopping.signal };
    const starting = startNode(this.settingsOf(node), () => {}, note, further, platform);
    service.stop = () => {
      stopping.abort();
      const leaving = starting.then(({ leave }) => leave()).catch(() => {});
      return Promise.race([leaving, process.ended]).finally(() => process.end());
    };
    starting
      .then(async ({ cache }) => {
        await startServer({ cache, sockets, clock: platform.clock });
        if (!this.processes.has(process) || stopping.signal.aborted) return;
        Object.assign(service, { cache, problem: watchReadiness(cache) });
        this.onServing(node);
      })
      .catch((error: unknown) => {
        service.problem = () => messageOf(error);
        pauseMs = RESTART_MS;
        process.end();
      });
    await process.ended;
    service.cache = null;
    service.stop = async () => {};
    if (pauseMs === OUTAGE_MS) service.problem = () => "the node is starting";
    return pauseMs;
  }

  // Faults.

  /** Ends the machine's processes. The operating system keeps what they have written. */
  kill(machine: MachineName): void {
    for (const process of this.processes) if (process.machine === machine) process.end();
  }

  /** Also loses everything that was not synced. */
  cutPower(machine: MachineName): void {
    this.kill(machine);
    this.diskOf(machine).crash(() => 0);
  }

  isolate(node: NodeName): void {
    for (const other of NODES) if (other !== node) this.internet.cut(ADDRESSES[node], ADDRESSES[other]);
    this.healed = this.sleep(OUTAGE_MS).then(() => this.internet.heal());
  }

  private spawn(machine: MachineName): Process {
    let isAlive = true;
    let onEnd = (): void => {};
    const whileAlive = <Value>(promise: Promise<Value>): Promise<Value> =>
      new Promise((resolve, reject) => {
        promise.then(
          (value) => isAlive && resolve(value),
          (error: unknown) => isAlive && reject(error),
        );
      });
    const clock: Clock = {
      now: () => this.clock.now(),
      sleep: (duration) => whileAlive(this.clock.sleep(duration)),
      timeout: (duration) => whileAlive(this.clock.timeout(duration)),
      deadline: (target) => whileAlive(this.clock.deadline(target)),
      interval: (period, callback) => {
        const timer = this.clock.interval(period, () => (isAlive ? callback() : timer.cancel()));
        return timer;
      },
    };
    const network = this.internet.machine(ADDRESSES[machine]);
    const sockets: Sockets = {
      resolve: (host) => whileAlive(network.resolve(host)),
      connect: (endpoint) =>
        whileAlive(
          network.connect(endpoint).then((connection) => {
            if (!isAlive) connection.destroy();
            return connection;
          }),
        ),
      listen: (endpoint, accept) => {
        hasListened = true;
        return isAlive ? whileAlive(network.listen(endpoint, accept)) : new Promise(() => {});
      },
    };
    let hasListened = false;
    const step = (name: string): void => {
      if (isAlive) this.onStep(`${machine}: ${name}`);
    };
    this.folderOf(machine);
    const files = this.diskOf(machine);
    const computer = createSimulatedComputer({ files, sync: () => clock.sleep(ms(2)), takeRoom() {} });
    const process: Process = {
      machine,
      sockets,
      platform: {
        clock,
        computer: withSteps(computer, step),
        cluster: { sockets, random: seedrandom(String(this.random())) },
        connect: async (endpoint) => streamOf(await sockets.connect(endpoint), step),
      },
      ended: new Promise((resolve) => (onEnd = resolve)),
      end: () => {
        if (!this.processes.delete(process)) return;
        isAlive = false;
        computer.cutOff();
        // A command beside a running node must not close the connections of that node.
        if (hasListened || machine === "admin") this.internet.crash(ADDRESSES[machine]);
        onEnd();
      },
    };
    this.processes.add(process);
    return process;
  }
}

/** Reports each operation that changes a file or makes it durable. */
function withSteps(computer: Computer, step: (name: string) => void): Computer {
  function announced<Arguments extends unknown[], Result>(
    name: string,
    path: string,
    operation: (...given: Arguments) => Result,
  ) {
    return (...given: Arguments): Result => {
      const file = basename(path).replace(/\.[\da-f]{8}\./, ".");
      if (!LOCK_FILE.test(file)) step(`${name} ${file}`);
      return operation(...given);
    };
  }

  const fileWithSteps = (path: string, file: OpenFile): OpenFile => ({
    ...file,
    // The simulated computer reads 512 bytes at a time, which would make a batch of each value of a snapshot.
    async read(into, offset, length, position) {
      for (let filled = 0; ;) {
        const at = position === undefined ? undefined : position + filled;
        const { bytesRead } = await file.read(into, offset + filled, length - filled, at);
        filled += bytesRead;
        if (bytesRead === 0 || filled === length) return { bytesRead: filled };
      }
    },
    write: announced("write", path, file.write.bind(file)),
    writeFile: announced("write", path, file.writeFile.bind(file)),
    sync: announced("sync", path, file.sync.bind(file)),
    datasync: announced("sync", path, file.datasync.bind(file)),
  });

  return {
    ...computer,
    isShared: true,
    async open(path, flags) {
      const open = () => computer.open(path, flags);
      return fileWithSteps(path, await (flags.startsWith("w") ? announced("create", path, open) : open)());
    },
    rename: (from, to) => announced("rename", from, () => computer.rename(from, to))(),
    rm: (path, options) => announced("delete", path, () => computer.rm(path, options))(),
  };
}

function streamOf(connection: Connection, step: (name: string) => void): Duplex {
  let awaited: string | null = null;
  const stream = new Duplex({
    read() {},
    write(bytes: Buffer, _encoding, done) {
      awaited = bytes.toString("latin1", 0, 40).split("\r\n")[2] ?? "";
      step(`send ${awaited}`);
      connection.write(bytes);
      done();
    },
  });
  connection.open({
    onBytes(bytes) {
      if (awaited !== null) step(`receive the reply to ${awaited}`);
      awaited = null;
      stream.push(bytes);
    },
    onClose: (problem) => void (problem === null ? stream.push(null) : stream.destroy(problem)),
  });
  return stream.on("error", () => {});
}

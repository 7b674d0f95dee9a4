/**
 * Simulates `node:cluster`. Workers run on the same machine, which reports one core, so most programs fork a
 * single worker.
 */
import type { ClusterSettings } from "node:cluster";
import { EventEmitter } from "node:events";
import type { Server } from "node:net";
import { resolve } from "node:path/posix";
import { Hold } from "../../../engine/nodejs/hold.ts";
import { clusterWorkers, createSharedPorts } from "../net/shared-ports.ts";
import { createEnvironment } from "../process/environment.ts";
import { likeOriginal } from "../like-original.ts";
import { createKill } from "../process/kill.ts";
import { nextTurn, type ProgramInstance } from "../program-instance.ts";
import { type Child, createOutputPipes, startChild } from "./child.ts";
import { ClusterWorker, createInsideWorker } from "./cluster-worker.ts";
import { connectProcesses } from "./ipc.ts";

const ROUND_ROBIN = 2;

const insides = new WeakMap<ProgramInstance, ClusterWorker>();

export function createCluster(instance: ProgramInstance): object {
  const worker = insides.get(instance);
  const isPrimary = worker === undefined;
  const cluster = Object.assign(new EventEmitter(), {
    isPrimary,
    isMaster: isPrimary,
    isWorker: !isPrimary,
    Worker: ClusterWorker,
  });
  return isPrimary ? asPrimary(instance, cluster) : Object.assign(cluster, { worker });
}

function asPrimary(primary: ProgramInstance, emitter: EventEmitter): object {
  const process = primary.builtIn("process") as NodeJS.Process;
  const sharePorts = createSharedPorts(primary);
  const workers: Record<number, ClusterWorker> = {};
  const kills = new Map<number, ReturnType<typeof createKill>>();
  const settings: ClusterSettings = {};
  let lastId = 0;

  const killSelf = process.kill.bind(process);
  process.kill = likeOriginal(
    (pid, signal) => (kills.get(pid) ?? killSelf)(pid, signal),
    Reflect.get(process, "kill"),
  );

  function setupPrimary(given?: ClusterSettings): void {
    const [, exec, ...args] = process.argv;
    cluster.settings = {
      args,
      exec,
      execArgv: process.execArgv,
      silent: false,
      ...cluster.settings,
      ...given,
    };
    process.nextTick(() => cluster.emit("setup", cluster.settings));
  }

  function fork(env?: object): ClusterWorker {
    setupPrimary();
    const { child, handle, kill } = spawn(primary, cluster.settings, env);
    const { instance } = child;
    const worker = new ClusterWorker(++lastId, handle, {
      disconnect() {
        delete workers[worker.id];
        nextTurn(instance, () => inside.disconnect());
      },
      kill: (signal) => child.signal(signal),
    });
    const servers = new Set<Server>();
    const inside = createInsideWorker(child, worker, servers);
    const transition = (
      state: ClusterWorker["state"],
      event: string,
      ...details: readonly unknown[]
    ): void => {
      worker.state = state;
      worker.emit(event, ...details);
      cluster.emit(event, worker, ...details);
    };
    workers[worker.id] = worker;
    kills.set(child.process.pid, kill);
    insides.set(instance, inside);
    clusterWorkers.set(instance, {
      listen: sharePorts(),
      adopt(server) {
        servers.add(server);
        server.prependOnceListener("listening", () => {
          const address = addressOf(server);
          nextTurn(primary, () => transition("listening", "listening", address));
        });
      },
    });
    worker.on("message", (message) => cluster.emit("message", worker, message));
    handle.once("disconnect", () => {
      worker.exitedAfterDisconnect ??= false;
      transition("disconnected", "disconnect");
    });
    handle.once("exit", (code, signal) => {
      delete workers[worker.id];
      kills.delete(child.process.pid);
      transition("dead", "exit", code, signal);
    });
    process.nextTick(() => cluster.emit("fork", worker));
    nextTurn(primary, () => transition("online", "online"));
    return worker;
  }

  function disconnect(done?: () => void): void {
    const connected = Object.values(workers).filter((worker) => worker.isConnected());
    void Promise.all(
      connected.map((worker) => new Promise((gone) => void worker.disconnect().once("disconnect", gone))),
    ).then(() => done?.());
  }

  const cluster = Object.assign(emitter, {
    SCHED_NONE: 1,
    SCHED_RR: ROUND_ROBIN,
    schedulingPolicy: ROUND_ROBIN,
    settings,
    workers,
    setupPrimary,
    setupMaster: setupPrimary,
    fork,
    disconnect,
  });
  return cluster;
}

/** @returns the new process, its `ChildProcess` in the primary, and a `process.kill` that reaches it */
function spawn(
  primary: ProgramInstance,
  settings: ClusterSettings,
  env?: object,
): { child: Child; handle: EventEmitter; kill: ReturnType<typeof createKill> } {
  const { exec = "", args = [], cwd = ".", silent = false, execArgv, serialization } = settings;
  const { divert, stdout, stderr } = createOutputPipes(primary, { stdout: silent, stderr: silent });
  const hold = new Hold(primary, "ProcessWrap");
  hold.begin();
  const child = startChild(primary, {
    file: resolve(primary.folder, cwd, exec),
    machine: primary.machine,
    isThread: false,
    args,
    execArgv,
    env: Object.assign(createEnvironment({}), primary.env, env),
    divert,
    ended({ code, signal }) {
      hold.end();
      for (const pipe of [stdout, stderr]) pipe.push(null);
      Object.assign(handle, { exitCode: code, signalCode: signal });
      for (const event of ["exit", "close"]) handle.emit(event, code, signal);
    },
  });
  child.instance.folder = resolve(primary.folder, cwd);
  Object.assign(child.process, { ppid: (primary.builtIn("process") as NodeJS.Process).pid });
  const { pid } = child.process;
  const kill = createKill(pid, (signal) => child.signal(signal));
  const handle = Object.assign(new EventEmitter(), {
    pid,
    exitCode: null,
    signalCode: null,
    stdout: silent ? stdout : null,
    stderr: silent ? stderr : null,
    kill: (signal?: string | number) => !child.instance.isOver && kill(pid, signal),
    ref: () => void (hold.hasRef = true),
    unref: () => void (hold.hasRef = false),
  });
  connectProcesses([primary, handle], [child.instance, child.process], serialization === "advanced");
  return { child, handle, kill };
}

/** Returns the server's address in the format of the cluster's `listening` event. */
function addressOf(server: Server): object {
  const at = server.address();
  if (at === null || typeof at === "string") return { addressType: -1, address: at, port: -1 };
  const address = at.address === "::" ? null : at.address;
  return { addressType: address?.includes(":") === true ? 6 : 4, address, port: at.port };
}

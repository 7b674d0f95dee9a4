/** Starts clusters of real server processes on loopback, one for each policy. */
import { type ChildProcess, fork } from "node:child_process";
import { randomUUID } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { builtModule, packageFile } from "../../engine/files/package-files.ts";
import { freePort } from "../../experiments/real/ports.ts";
import type { FromNode, NodeSettings, ToNode } from "./node-process.ts";

export class CalibrationError extends Error {
  override readonly name = "CalibrationError";
}

export interface ClusterShape {
  /** The number of nodes. Every node holds every key. */
  readonly nodes: number;
  readonly hasJournal: boolean;
}

export interface ClusterOptions extends ClusterShape {
  readonly policy: string;
  readonly isMetered: boolean;
}

export interface RealCluster extends ClusterOptions {
  readonly clientPorts: readonly number[];
  /** Sends the request to every node, and resolves with their replies. */
  ask(request: ToNode): Promise<FromNode[]>;
}

export interface CalibrationEnvironment {
  /** The folder in which a temporary folder for the write-ahead logs is created. */
  readonly folder: string;
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((text: string) => void) | undefined;
}

const START_MS = 60_000;

/** Starts the clusters and runs `work`, then kills all processes and removes their logs. */
export async function withClusters<Result>(
  wanted: readonly ClusterOptions[],
  { folder, signal }: CalibrationEnvironment,
  work: (clusters: readonly RealCluster[]) => Promise<Result>,
): Promise<Result> {
  const own = await mkdtemp(join(folder, "cache-sim-"));
  const nodes: NodeProcess[] = [];
  try {
    const clusters: RealCluster[] = [];
    for (const options of wanted) {
      signal?.throwIfAborted();
      const { policy, isMetered, hasJournal } = options;
      const freePorts = (): Promise<number[]> => Promise.all(Array.from({ length: options.nodes }, freePort));
      const [ports, clientPorts, secret] = [await freePorts(), await freePorts(), randomUUID()];
      const members = clientPorts.map((clientPort, place) => {
        const journal = hasJournal ? join(own, String(clientPort)) : null;
        return new NodeProcess({ policy, ports, place, clientPort, folder: journal, isMetered, secret });
      });
      nodes.push(...members);
      await Promise.all(members.map((node) => node.ready));
      clusters.push({
        ...options,
        clientPorts,
        ask: (request) => Promise.all(members.map((node) => node.ask(request))),
      });
    }
    return await work(clusters);
  } catch (error) {
    signal?.throwIfAborted();
    throw nodes.find(({ failure }) => failure !== null)?.failure ?? error;
  } finally {
    await Promise.all(nodes.map((node) => node.end()));
    await rm(own, { recursive: true, force: true });
  }
}

class NodeProcess {
  readonly ready: Promise<FromNode>;
  /** Describes why the process exited, or null while it is running. */
  failure: CalibrationError | null = null;
  private readonly child: ChildProcess;
  private readonly ended: Promise<void>;
  private readonly policy: string;

  constructor(settings: NodeSettings) {
    this.policy = settings.policy;
    const execArgv = ["--import", packageFile("bin/server-flags.js").href];
    this.child = fork(builtModule("measured-node"), { execArgv, stdio: ["ignore", "ignore", "pipe", "ipc"] });
    let printed = "";
    this.child.stderr?.on("data", (chunk: Buffer) => (printed += chunk.toString()));
    this.child.on("error", (error) => (printed += error.message));
    this.ended = new Promise((resolve) =>
      this.child.once("close", () => {
        this.failure = new CalibrationError(
          `a server with the policy ${this.policy} has ended: ${printed.trim()}`,
        );
        resolve();
      }),
    );
    this.ready = this.ask(settings);
  }

  ask(request: ToNode | NodeSettings): Promise<FromNode> {
    return new Promise((resolve, reject) => {
      const silent = `a server with the policy ${this.policy} did not answer within ${START_MS / 1000} s`;
      const timer = setTimeout(() => reject(new CalibrationError(silent)), START_MS).unref();
      void this.ended.then(() => reject(this.failure));
      this.child.once("message", (message: FromNode) => {
        clearTimeout(timer);
        resolve(message);
      });
      this.child.send(request);
    });
  }

  end(): Promise<void> {
    this.child.kill("SIGKILL");
    return this.ended;
  }
}

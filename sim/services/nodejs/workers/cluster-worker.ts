/** The `cluster.Worker` object, which represents a worker in both the primary and the worker process. */
import { EventEmitter } from "node:events";
import type { Server } from "node:net";
import type { Child } from "./child.ts";
import type { IpcProcess } from "./ipc.ts";

interface Controls {
  disconnect(): void;
  kill(signal: NodeJS.Signals): void;
}

export class ClusterWorker extends EventEmitter {
  readonly id: number;
  readonly process: IpcProcess;
  state: "none" | "online" | "listening" | "disconnected" | "dead" = "none";
  exitedAfterDisconnect: boolean | undefined;
  readonly #controls: Controls;

  constructor(id: number, process: EventEmitter, controls: Controls) {
    super();
    this.id = id;
    this.process = process as IpcProcess;
    this.#controls = controls;
    for (const event of ["message", "error"]) process.on(event, (value) => this.emit(event, value));
  }

  send(message: unknown, ...rest: readonly unknown[]): boolean {
    return this.process.send(message, ...rest);
  }

  disconnect(): this {
    if (this.exitedAfterDisconnect === true) return this;
    this.exitedAfterDisconnect = true;
    this.#controls.disconnect();
    return this;
  }

  kill(signal: NodeJS.Signals = "SIGTERM"): void {
    this.#controls.kill(signal);
  }

  destroy(signal?: NodeJS.Signals): void {
    this.kill(signal);
  }

  isConnected(): boolean {
    return this.process.connected;
  }

  isDead(): boolean {
    return this.state === "dead";
  }
}

/**
 * Creates `cluster.worker` inside a worker process.
 *
 * @param outside the primary's object for the same worker
 * @param servers the servers that the worker has started
 */
export function createInsideWorker(
  { process }: Child,
  outside: ClusterWorker,
  servers: ReadonlySet<Server>,
): ClusterWorker {
  const inside: ClusterWorker = new ClusterWorker(outside.id, process, {
    disconnect() {
      outside.exitedAfterDisconnect = true;
      const closed = [...servers].map((server) => new Promise((resolve) => void server.close(resolve)));
      void Promise.all(closed).then(() => inside.process.disconnect());
    },
    kill() {
      outside.exitedAfterDisconnect = inside.exitedAfterDisconnect = true;
      if (!inside.isConnected()) process.exit(0);
      inside.process.once("disconnect", () => process.exit(0)).disconnect();
    },
  });
  inside.state = "online";
  process.once("disconnect", () => {
    inside.emit("disconnect");
    if (inside.exitedAfterDisconnect !== true) process.exit(0);
  });
  return inside;
}

/**
 * Connects an installed server to a machine's network and clock. After each network or timer event, the
 * server runs until idle.
 */
import type * as net from "node:net";
import type { SleepSchedule } from "./idle-sleep.ts";
import type { ConnectionListener, ServerProcess } from "./server-process.ts";
import type { Transcript } from "./transcript.ts";

/** The network and clock of either a simulated machine or the real host. */
export interface NetworkAndClock {
  readonly net: Pick<typeof net, "createServer" | "connect">;
  now(): { readonly monoMs: number; readonly wallMs: number };
  /** Schedules work at a monotonic time. @returns a function that cancels the timer */
  at(monoMs: number, work: () => void): () => void;
}

export interface GatewayOptions {
  readonly isRestart: boolean;
  /** The address to listen on. Default: the server's usual port. */
  readonly address?: net.ListenOptions;
  readonly transcript?: Transcript;
  /** Lets an idle server skip wake-ups. If undefined, the server wakes at each of its deadlines. */
  readonly sleep?: SleepSchedule | undefined;
  /** Called before incoming bytes are delivered to the server. */
  readonly beforeData?: (connection: object, bytes: Buffer) => void;
  readonly exited: (code: number) => void;
  /** Called when an error prevents the simulator from running this server any further. */
  readonly failed: (error: unknown) => void;
}

export class Gateway {
  /** Accepts client connections. Starts listening once the server is ready. */
  readonly listener: net.Server;
  private readonly process: ServerProcess;
  private readonly surroundings: NetworkAndClock;
  private readonly options: GatewayOptions;
  private readonly startedMs: number;
  /** The server's monotonic clock minus the machine's. */
  private readonly offsetUs: number;
  private readonly connections = new Set<number>();
  private timer = { deadlineUs: Infinity, cancel() {} };
  private state: "starting" | "listening" | "closed" = "starting";

  constructor(process: ServerProcess, surroundings: NetworkAndClock, options: GatewayOptions) {
    this.process = process;
    this.surroundings = surroundings;
    this.options = options;
    this.startedMs = surroundings.now().monoMs;
    this.offsetUs = process.monoUs - Math.round(this.startedMs * 1000);
    this.listener = surroundings.net.createServer({ allowHalfOpen: true, noDelay: true }, (socket) =>
      this.accept(socket),
    );
    process.onDial = (id, host, port) => this.dial(id, host, port);
    this.step();
  }

  /**
   * Runs the server until it is idle. @param earliestUs a lower bound for its clock, so that rounding cannot
   * wake it just before a deadline
   */
  step(earliestUs = 0): void {
    if (this.state === "closed") return;
    const { process, options } = this;
    const { monoMs, wallMs } = this.surroundings.now();
    const monoUs = this.nowUs;
    const aheadUs = Math.max(monoUs, earliestUs, process.monoUs) - monoUs;
    options.transcript?.add("input", `${monoMs} ${wallMs}`);
    try {
      process.step(monoUs + aheadUs, Math.round(wallMs * 1000) + aheadUs);
    } catch (error) {
      this.close();
      return options.failed(error);
    }
    options.transcript?.add("output", `${process.deadlineUs} ${process.exitCode}`);
    if (process.exitCode !== null) {
      this.close();
      return options.exited(process.exitCode);
    }
    if (this.state === "starting" && process.isReady) {
      this.state = "listening";
      this.listener.listen(options.address ?? { port: process.server.port });
    }
    this.wakeAt(this.wakeUs);
  }

  /** Runs the background work that became overdue while the server was asleep. */
  catchUp(): void {
    if (this.options.sleep !== undefined && this.process.deadlineUs <= this.nowUs) this.step();
  }

  /**
   * Like `step`, but also keeps the server awake. Call it after the simulator has queried the server
   * directly.
   */
  stepAfterUse(): void {
    this.options.sleep?.stayAwake();
    this.step();
  }

  /** Detaches the gateway from the server, which keeps running. */
  close(): void {
    if (this.state === "closed") return;
    this.state = "closed";
    this.timer.cancel();
    this.process.onDial = null;
    for (const id of this.connections) this.process.send("close", id);
  }

  /** The current time on the server's monotonic clock. */
  private get nowUs(): number {
    return Math.round(this.surroundings.now().monoMs * 1000) + this.offsetUs;
  }

  private get wakeUs(): number {
    const { sleep } = this.options;
    return sleep === undefined || this.state === "starting" ? this.process.deadlineUs : sleep.wakeUs;
  }

  /**
   * Schedules a wake-up. An earlier timer is kept rather than replaced, since most steps only postpone the
   * deadline a little.
   */
  private wakeAt(deadlineUs: number): void {
    if (deadlineUs >= this.timer.deadlineUs) return;
    this.timer.cancel();
    const cancel = this.surroundings.at((deadlineUs - this.offsetUs) / 1000, () => {
      this.timer = { deadlineUs: Infinity, cancel() {} };
      if (this.wakeUs > deadlineUs) this.wakeAt(this.wakeUs);
      else this.step(deadlineUs);
    });
    this.timer = { deadlineUs, cancel };
  }

  private accept(socket: net.Socket): void {
    if (this.state === "closed") return void socket.destroy();
    const { process } = this;
    const { sleep } = this.options;
    const toServer = (bytes: Uint8Array): void => process.send("data", id, bytes);
    const toClient = (bytes: Uint8Array): void => {
      sleep?.settled(id);
      this.write(socket, bytes);
    };
    const close = (): void => socket.destroySoon();
    const sinceRestartMs = this.options.isRestart ? this.surroundings.now().monoMs - this.startedMs : null;
    const translator = process.server.translate?.({
      toServer,
      toClient,
      close,
      sinceRestartMs,
      connect: () => process.connect(),
    });
    const id = process.open({ data: translator?.fromServer ?? toClient, closed: close });
    this.forward(socket, id, translator?.fromClient ?? toServer);
    this.step();
  }

  private dial(id: number, host: string, port: number): ConnectionListener {
    const socket = this.surroundings.net.connect({ host, port, allowHalfOpen: true });
    this.forward(socket, id, (bytes) => this.process.send("data", id, bytes));
    return { data: (bytes) => this.write(socket, bytes), closed: () => socket.destroySoon() };
  }

  private write(socket: net.Socket, bytes: Uint8Array): void {
    this.options.transcript?.add("output", bytes);
    if (socket.writable) socket.write(bytes);
  }

  private forward(socket: net.Socket, id: number, received: (bytes: Buffer) => void): void {
    const on = (event: string, work: (bytes: Buffer) => void): void =>
      void socket.on(event, (bytes: Buffer) => {
        if (this.state === "closed") return;
        this.options.transcript?.add("input", `${id} ${event}`);
        if (event === "data") {
          this.options.transcript?.add("input", bytes);
          this.catchUp();
          this.options.beforeData?.(socket, bytes);
          this.options.sleep?.requested(id, bytes);
        }
        work(bytes);
        this.step();
      });
    this.connections.add(id);
    socket.on("error", () => {});
    on("data", received);
    on("end", () => this.process.send("end", id));
    on("close", () => {
      this.connections.delete(id);
      this.options.sleep?.settled(id);
      this.process.send("close", id);
    });
  }
}

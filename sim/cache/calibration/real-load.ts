/** Closed-loop Redis clients, each of which sends its next command as soon as it has a reply. */
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { performance } from "node:perf_hooks";
import process from "node:process";
import { CalibrationError, type RealCluster } from "./real-cluster.ts";
import { latin1Command } from "../../engine/wire/resp.ts";

export const KEYS = 500;

export interface Load {
  /** The number of clients, which are spread evenly over the nodes. */
  readonly clients: number;
  readonly readShare: number;
  readonly valueBytes: number;
  readonly isOnOneNode?: boolean;
}

export interface Round {
  /** Operations per second, measured until the slowest client has finished. */
  readonly rate: number;
  /** The CPU time that this client process spent per operation. */
  readonly clientUs: number;
}

/** The fraction of commands that may fail, since a busy machine can miss a few deadlines. */
const FAILED_SHARE_MAX = 0.02;
/**
 * The fraction of commands that may fail while filling, since the first ones may arrive before the nodes have
 * connected.
 */
const STARTING_SHARE_MAX = 0.1;
const SILENT_MS = 30_000;
const GROWTH_MAX = 4;
const OPERATIONS_MIN = 3;

export class RealLoad {
  private readonly cluster: RealCluster;
  private readonly load: Load;
  private readonly gets: readonly Buffer[];
  private readonly sets: readonly Buffer[];
  private rate = 0;

  constructor(cluster: RealCluster, load: Load) {
    this.cluster = cluster;
    this.load = load;
    const keys = Array.from({ length: KEYS }, (_, index) => `${load.valueBytes}:${index}`);
    this.gets = keys.map((key) => commandOf("GET", key));
    this.sets = keys.map((key) => commandOf("SET", key, "v".repeat(load.valueBytes)));
  }

  /** Writes every key once, and takes a first estimate of the rate. */
  async fill(): Promise<void> {
    let next = 0;
    const clients = 10;
    const { rate } = await this.run(
      clients,
      KEYS / clients,
      () => this.sets[next++] as Buffer,
      STARTING_SHARE_MAX,
    );
    this.rate = rate;
  }

  /** Runs one round, sized from the previous round's rate to last about `durationMs`. */
  async round(durationMs: number): Promise<Round> {
    const { clients, readShare } = this.load;
    const operations = Math.max(OPERATIONS_MIN, Math.round((this.rate * durationMs) / 1000 / clients));
    const next = (): Buffer =>
      (Math.random() < readShare ? this.gets : this.sets)[Math.floor(Math.random() * KEYS)] as Buffer;
    const round = await this.run(clients, operations, next, FAILED_SHARE_MAX);
    this.rate = Math.min(round.rate, GROWTH_MAX * this.rate);
    return round;
  }

  private async run(
    clients: number,
    operations: number,
    next: () => Buffer,
    failedShareMax: number,
  ): Promise<Round> {
    const { clientPorts, policy } = this.cluster;
    const ports = this.load.isOnOneNode === true ? clientPorts.slice(0, 1) : clientPorts;
    const count = clients * operations;
    let failures = 0;
    const isTooMany = (): boolean => ++failures > failedShareMax * count;
    const all = Array.from(
      { length: clients },
      (_, index) => new Client(ports[index % ports.length] as number, operations, next, isTooMany),
    );
    try {
      await Promise.all(all.map(({ socket }) => once(socket, "connect")));
      const [beganMs, cpu] = [performance.now(), process.cpuUsage()];
      await Promise.all(all.map((client) => client.run()));
      const { user, system } = process.cpuUsage(cpu);
      return { rate: (1000 * count) / (performance.now() - beganMs), clientUs: (user + system) / count };
    } catch (error) {
      const advice = `"cache-sim run calm --policy ${policy}" shows the bugs of a policy. If it finds none, try again when this computer is idle`;
      throw new CalibrationError(
        `commands under the policy ${policy}: ${(error as Error).message}. ${advice}`,
      );
    } finally {
      for (const { socket } of all) socket.destroy();
    }
  }
}

const input = Buffer.alloc(65_536);
const [BULK, ERROR] = Buffer.from("$-");

class Client {
  readonly socket: Socket;
  private left: number;
  private readonly next: () => Buffer;
  /** Counts one failure, and returns whether the failure limit is exceeded. */
  private readonly isTooMany: () => boolean;
  /** The number of bytes still missing from the current reply. */
  private missing = 0;
  private done: () => void = () => {};

  constructor(port: number, operations: number, next: () => Buffer, isTooMany: () => boolean) {
    this.left = operations;
    this.next = next;
    this.isTooMany = isTooMany;
    const onread = { buffer: input, callback: (bytes: number) => this.read(bytes) };
    this.socket = connect({ host: "127.0.0.1", port, noDelay: true, onread });
  }

  run(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.done = resolve;
      const timer = setTimeout(
        () => reject(new Error(`they had not ended after ${SILENT_MS / 1000} s`)),
        SILENT_MS,
      );
      this.socket.on("error", reject).on("close", () => {
        clearTimeout(timer);
        reject(new Error("the server closed a connection"));
      });
      this.socket.write(this.next());
    });
  }

  private read(bytes: number): boolean {
    if (this.missing === 0) {
      const lineBytes = input.indexOf("\n") + 1;
      const length = input[0] === BULK ? Number(input.toString("latin1", 1, lineBytes)) : -1;
      this.missing = lineBytes + (length < 0 ? 0 : length + 2);
      if (input[0] === ERROR && this.isTooMany())
        this.socket.destroy(
          new Error(`too many failed, as with ${input.toString("utf8", 1, lineBytes).trim()}`),
        );
    }
    this.missing -= bytes;
    if (this.missing > 0) return true;
    if (--this.left > 0) this.socket.write(this.next());
    else this.done();
    return true;
  }
}

const commandOf = (...words: readonly string[]): Buffer => Buffer.from(latin1Command(words));

const WARM_UP: Load = { clients: 30, readShare: 0.5, valueBytes: 100 };
/** V8 needs some thousand operations on each node to optimize the code. */
const WARM_UP_MS = 4000;

export async function warmUp(
  cluster: RealCluster,
  pace: number,
  signal: AbortSignal | undefined,
): Promise<void> {
  const load = new RealLoad(cluster, WARM_UP);
  await load.fill();
  const untilMs = performance.now() + (pace * WARM_UP_MS * cluster.nodes) / 3;
  do {
    signal?.throwIfAborted();
    await load.round(pace * 300);
  } while (performance.now() < untilMs);
}

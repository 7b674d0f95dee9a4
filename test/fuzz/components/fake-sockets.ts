/**
 * Connections between nodes that a fuzzer has for itself. Nothing moves on them but what the fuzzer carries.
 */
import {
  type Connection,
  type ConnectionHandlers,
  type Endpoint,
  SocketError,
  type Sockets,
} from "../../../src/cluster/sockets.ts";

const FIRST_OWN_PORT = 40_000;

/** One end of a connection. */
export class WireEnd implements Connection {
  readonly remote: Endpoint;
  other: WireEnd | null = null;
  isClosed = false;
  private waiting = Buffer.alloc(0);
  private handlers: ConnectionHandlers | null = null;
  private hasEnded = false;

  constructor(remote: Endpoint) {
    this.remote = remote;
  }

  get waitingBytes(): number {
    return this.waiting.length;
  }

  open(handlers: ConnectionHandlers): void {
    this.handlers = handlers;
  }

  write(bytes: Uint8Array): boolean {
    this.waiting = Buffer.concat([this.waiting, bytes]);
    return true;
  }

  /** Takes so many bytes to the other end, and the news that no more will come. */
  carry(count: number): void {
    const { other } = this;
    if (other === null || other.handlers === null || other.isClosed) return;
    if (this.isClosed && !this.hasEnded) {
      other.close(new SocketError("reset", "the other side broke it off"));
      return;
    }
    const arrived = this.waiting.subarray(0, count);
    this.waiting = this.waiting.subarray(count);
    if (arrived.length > 0) other.handlers.onBytes(arrived);
    if (!this.hasEnded || this.waiting.length > 0) return;
    other.close(null);
    this.close(null);
  }

  pause(): void {}
  resume(): void {}

  end(): void {
    this.hasEnded = true;
  }

  destroy(): void {
    this.hasEnded = false;
    this.close(null);
  }

  /** The other side does not hear of it. */
  forget(): void {
    this.close(new SocketError("reset", "the connection is gone"));
  }

  private close(problem: SocketError | null): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.handlers?.onClose(problem);
  }
}

interface Wire {
  readonly hosts: readonly [string, string];
  readonly ends: readonly [WireEnd, WireEnd];
}

/** A few machines that reach each other. */
export class Wires {
  /** For which address each name stands. */
  readonly names = new Map<string, string>();
  /** Nothing comes from there or gets there, and nobody is told. */
  readonly silent = new Set<string>();
  private readonly listeners = new Map<string, (connection: Connection) => void>();
  private wires: Wire[] = [];
  private calls: { readonly host: string; readonly decide: () => void }[] = [];
  private lastPort = FIRST_OWN_PORT;

  listen(host: string, accept: (connection: Connection) => void): void {
    this.listeners.set(host, accept);
  }

  /** Its connections break. If its power fails, nobody hears of that. */
  crash(host: string, isHeard: boolean): void {
    this.listeners.delete(host);
    for (const { hosts, ends } of this.wires) {
      if (!hosts.includes(host)) continue;
      const own = ends[hosts.indexOf(host)] as WireEnd;
      if (isHeard) own.destroy();
      else own.other = null;
    }
    if (!isHeard) this.wires = this.wires.filter(({ hosts }) => !hosts.includes(host));
  }

  /** Its connections are gone, and only that machine hears of it. */
  forget(host: string): void {
    for (const { hosts, ends } of this.wires) {
      const own = ends[hosts.indexOf(host)];
      if (own !== undefined) own.forget();
    }
    this.wires = this.wires.filter(({ hosts }) => !hosts.includes(host));
  }

  socketsAt(from: string): Sockets {
    return {
      resolve: async (host) => [this.names.get(host) ?? host],
      connect: (to) =>
        new Promise((resolve, reject) => {
          this.calls.push({ host: to.host, decide: () => this.decide(from, to, resolve, reject) });
        }),
      listen: () => Promise.reject(new SocketError("not-allowed", "the check listens itself")),
    };
  }

  /** Takes everything to the other side that was said before. */
  carry(): void {
    const { calls } = this;
    this.calls = calls.filter(({ host }) => this.silent.has(host));
    for (const call of calls) if (!this.silent.has(call.host)) call.decide();
    for (const { hosts, ends } of this.wires) {
      if (hosts.some((host) => this.silent.has(host))) continue;
      for (const end of ends) end.carry(Number.POSITIVE_INFINITY);
    }
    this.wires = this.wires.filter(({ ends }) => ends.some(({ isClosed }) => !isClosed));
  }

  private decide(
    from: string,
    to: Endpoint,
    resolve: (connection: Connection) => void,
    reject: (error: SocketError) => void,
  ): void {
    const accept = this.listeners.get(to.host);
    if (accept === undefined) {
      reject(new SocketError("refused", `nobody listens at ${to.host}`));
      return;
    }
    const [near, far] = [new WireEnd(to), new WireEnd({ host: from, port: ++this.lastPort })];
    [near.other, far.other] = [far, near];
    this.wires.push({ hosts: [from, to.host], ends: [near, far] });
    accept(far);
    resolve(near);
  }
}

/**
 * An in-memory network that runs on any clock, for testing code that uses `Sockets`. Data arrives whole and
 * in order, after a short delay. A partition holds data back until it heals, as TCP retransmission does.
 */
import { type Clock, ms } from "@phyxius/clock";
import {
  type Connection,
  type ConnectionHandlers,
  type Endpoint,
  SocketError,
  type Sockets,
} from "../../src/cluster/sockets.ts";

export interface MemoryInternet {
  /** Returns the sockets of the machine with this address. Every machine can resolve `names`. */
  machine(address: string): Sockets;
  /** Resets the machine's connections and closes its listeners. */
  crash(address: string): void;
  /** Silently blocks all traffic between two machines, in both directions. */
  cut(one: string, other: string): void;
  heal(): void;
  /** The addresses to which each host name resolves. */
  readonly names: Map<string, readonly string[]>;
}

const BUFFER_BYTES = 1_048_576;
const FIRST_OWN_PORT = 40_000;

export function createMemoryInternet(clock: Clock, latencyMs: () => number = () => 1): MemoryInternet {
  const listeners = new Map<string, (connection: Connection) => void>();
  const names = new Map<string, readonly string[]>();
  const cuts = new Set<string>();
  const mended: (() => void)[] = [];
  const ends = new Set<End>();
  let lastPort = FIRST_OWN_PORT;

  const isCut = (one: string, other: string): boolean => cuts.has(`${one} ${other}`);

  /** Resolves after the network's latency, and once no partition separates the two machines. */
  async function travel(from: string, to: string): Promise<void> {
    await clock.sleep(ms(Math.max(1, latencyMs())));
    while (isCut(from, to)) await new Promise<void>((resolve) => mended.push(resolve));
  }

  class End implements Connection {
    readonly remote: Endpoint;
    readonly host: string;
    other: End | null = null;
    waitingBytes = 0;
    private handlers: ConnectionHandlers | null = null;
    private readonly arrived: (() => void)[] = [];
    private sent: Promise<void> = Promise.resolve();
    private isPaused = false;
    private isFull = false;
    private hasEnded = false;
    private hasHeardEnd = false;
    isClosed = false;

    constructor(host: string, remote: Endpoint) {
      this.host = host;
      this.remote = remote;
      ends.add(this);
    }

    open(handlers: ConnectionHandlers): void {
      this.handlers = handlers;
      this.read();
    }

    write(bytes: Uint8Array): boolean {
      if (this.hasEnded || this.isClosed) return true;
      this.waitingBytes += bytes.length;
      this.carry((other) => {
        other.arrive(() => {
          this.taken(bytes.length);
          other.handlers?.onBytes(bytes);
        });
      });
      this.isFull ||= this.waitingBytes >= BUFFER_BYTES;
      return this.waitingBytes < BUFFER_BYTES;
    }

    pause(): void {
      this.isPaused = true;
    }

    resume(): void {
      this.isPaused = false;
      this.read();
    }

    end(): void {
      if (this.hasEnded || this.isClosed) return;
      this.hasEnded = true;
      this.carry((other) => other.arrive(() => other.hearEnd()));
      this.closeIfOver();
    }

    destroy(): void {
      if (this.isClosed) return;
      this.carry((other) => other.close(new SocketError("reset", "the other side broke it off")));
      this.close(null);
    }

    close(problem: SocketError | null): void {
      if (this.isClosed) return;
      this.isClosed = true;
      ends.delete(this);
      queueMicrotask(() => this.handlers?.onClose(problem));
    }

    private taken(bytes: number): void {
      this.waitingBytes -= bytes;
      if (!this.isFull || this.waitingBytes > 0) return;
      this.isFull = false;
      queueMicrotask(() => this.isClosed || this.handlers?.onDrain?.());
    }

    private carry(deliver: (other: End) => void): void {
      const { other } = this;
      if (other === null) return;
      const way = travel(this.host, other.host);
      this.sent = Promise.all([this.sent, way]).then(() => deliver(other));
    }

    private arrive(happen: () => void): void {
      if (this.isClosed) return;
      this.arrived.push(happen);
      this.read();
    }

    private read(): void {
      while (this.handlers !== null && !this.isPaused && !this.isClosed) {
        const next = this.arrived.shift();
        if (next === undefined) return;
        next();
      }
    }

    private hearEnd(): void {
      this.hasHeardEnd = true;
      if (this.handlers?.onEnd === undefined) this.end();
      else this.handlers.onEnd();
      this.closeIfOver();
    }

    private closeIfOver(): void {
      if (this.hasEnded && this.hasHeardEnd) this.close(null);
    }
  }

  function machine(address: string): Sockets {
    return {
      async resolve(host) {
        const found = /^[\d.]+$/.test(host) ? [host] : names.get(host);
        if (found === undefined) throw new SocketError("unknown-host", `nobody knows the name ${host}`);
        return found;
      },
      async connect({ host, port }) {
        await travel(address, host);
        const accept = listeners.get(`${host}:${port}`);
        await travel(host, address);
        if (accept === undefined || listeners.get(`${host}:${port}`) !== accept) {
          throw new SocketError("refused", `nobody listens at ${host}:${port}`);
        }
        const near = new End(address, { host, port });
        const far = new End(host, { host: address, port: ++lastPort });
        near.other = far;
        far.other = near;
        accept(far);
        return near;
      },
      async listen({ host, port: wanted }, accept) {
        const port = wanted === 0 ? ++lastPort : wanted;
        const place = `${address}:${port}`;
        if (listeners.has(place)) throw new SocketError("address-in-use", `another program uses ${place}`);
        listeners.set(place, accept);
        return {
          endpoint: { host, port },
          async close() {
            if (listeners.get(place) === accept) listeners.delete(place);
          },
        };
      },
    };
  }

  return {
    machine,
    names,
    crash(address) {
      for (const place of listeners.keys()) if (place.startsWith(`${address}:`)) listeners.delete(place);
      for (const end of ends) if (end.host === address) end.destroy();
    },
    cut(one, other) {
      cuts.add(`${one} ${other}`).add(`${other} ${one}`);
    },
    heal() {
      cuts.clear();
      for (const resolve of mended.splice(0)) resolve();
    },
  };
}

import { createControlledClock, ms } from "@phyxius/clock";
import { expect, onTestFinished, test } from "vitest";
import { createCache } from "../../../src/index.ts";
import {
  type Connection,
  type ConnectionHandlers,
  type ServerOptions,
  type Sockets,
  startServer,
} from "../../../src/server/index.ts";
import { requestOf } from "../../support/raw-client.ts";

const ENDPOINT = { host: "127.0.0.1", port: 1 };
const LIMIT = 500_000;
const VALUE_BYTES_MAX = 1_000_000;
const CEILING = LIMIT + 2 * VALUE_BYTES_MAX;
const PIECE_BYTES = 16_384;

/** A socket that delivers its input in pieces, and only while the server reads. */
class TestSocket implements Connection {
  readonly remote = ENDPOINT;
  readonly waitingBytes = 0;
  unsent: Buffer;
  received = "";
  isPaused = false;
  isDestroyed = false;
  private handlers: ConnectionHandlers | undefined;

  constructor(unsent: Buffer) {
    this.unsent = unsent;
  }
  open(handlers: ConnectionHandlers): void {
    this.handlers = handlers;
  }
  write(bytes: Uint8Array): boolean {
    this.received += Buffer.from(bytes).toString("latin1");
    return true;
  }
  pause(): void {
    this.isPaused = true;
  }
  resume(): void {
    this.isPaused = false;
  }
  end(): void {}
  destroy(): void {
    this.isDestroyed = true;
    queueMicrotask(() => this.handlers?.onClose(null));
  }
  /** Returns whether a piece was delivered. */
  deliver(): boolean {
    if (this.isPaused || this.isDestroyed || this.unsent.length === 0) return false;
    const piece = this.unsent.subarray(0, PIECE_BYTES);
    this.unsent = this.unsent.subarray(PIECE_BYTES);
    this.handlers?.onBytes(piece);
    return true;
  }
}

async function start(options: Partial<ServerOptions> = {}) {
  const clock = createControlledClock();
  const cache = createCache({ clock, policy: "paxos" });
  onTestFinished(() => cache.stop());
  let accept: (connection: Connection) => void;
  const listen: Sockets["listen"] = async (endpoint, given) => {
    accept = given;
    return { endpoint, async close() {} };
  };
  const limits = { inputBytesMax: LIMIT, wordBytesMax: VALUE_BYTES_MAX };
  const server = await startServer({ cache, clock, sockets: { listen } as Sockets, ...limits, ...options });
  const sockets: TestSocket[] = [];
  let peakBytes = 0;
  async function deliverAll(): Promise<void> {
    do {
      while (sockets.filter((socket) => socket.deliver()).length > 0)
        peakBytes = Math.max(peakBytes, server.inputBytes);
      await clock.flush();
    } while (sockets.some((socket) => socket.deliver()));
  }
  return {
    server,
    peakBytes: () => peakBytes,
    connect: (...parts: Buffer[]): TestSocket => {
      const socket = new TestSocket(Buffer.concat(parts));
      sockets.push(socket);
      accept(socket);
      return socket;
    },
    pass: async (durationMs: number): Promise<void> => {
      for (let passedMs = 0; passedMs < durationMs; passedMs += 100) {
        await deliverAll();
        clock.advanceBy(ms(100));
      }
      await deliverAll();
    },
  };
}

const times = <Item>(count: number, make: (index: number) => Item): Item[] =>
  Array.from({ length: count }, (_, index) => make(index));
const setOf = (bytes: number): Buffer => requestOf(["SET", "k", "v".repeat(bytes)]);
const unfinished = (bytes: number): Buffer => setOf(bytes).subarray(0, -10);

test("uploads that together exceed the input buffer limit take turns, and all succeed", async () => {
  const { server, connect, pass, peakBytes } = await start();
  const clients = times(12, () => connect(setOf(400_000), setOf(400_000)));
  await pass(1000);
  expect(clients.map(({ received }) => received)).toEqual(times(12, () => "+OK\r\n+OK\r\n"));
  expect(peakBytes()).toBeLessThan(CEILING);
  expect([server.inputBytes, server.counts.evictedClients]).toEqual([0, 0]);
});

test("transactions that together exceed the input buffer limit take turns, and all succeed", async () => {
  const { connect, pass } = await start();
  const clients = times(12, () =>
    connect(requestOf(["MULTI"]), ...times(4, () => setOf(100_000)), requestOf(["EXEC"])),
  );
  await pass(1000);
  expect(clients.map(({ received }) => received.endsWith(`*4\r\n${"+OK\r\n".repeat(4)}`))).toEqual(
    times(12, () => true),
  );
});

test("stalled uploads do not delay a short command, and are disconnected in favour of a later upload", async () => {
  const { server, connect, pass, peakBytes } = await start();
  times(12, () => connect(unfinished(400_000)));
  await pass(100);
  const [short, long] = [connect(requestOf(["INFO", "memory"])), connect(setOf(900_000))];
  await pass(100);
  expect(Number(/mem_clients_normal:(\d+)/.exec(short.received)?.[1])).toBeGreaterThan(LIMIT);
  expect([long.received, server.counts.evictedClients]).toEqual(["", 0]);
  await pass(8000);
  expect(long.received).toBe("+OK\r\n");
  expect(server.inputBytes).toBeLessThanOrEqual(LIMIT);
  expect(peakBytes()).toBeLessThan(CEILING);
});

test("stalled uploads are disconnected before a larger upload that is making progress", async () => {
  const { connect, pass } = await start({ inputBytesMax: 4 * LIMIT });
  const stalled = times(12, () => connect(unfinished(400_000).subarray(0, 10_000)));
  await pass(100);
  const healthy = connect(unfinished(900_000));
  await pass(100);
  for (const client of stalled) client.unsent = Buffer.alloc(300_000, "v");
  await pass(4500);
  healthy.unsent = setOf(900_000).subarray(-10);
  await pass(8000);
  expect(healthy.received).toBe("+OK\r\n");
  expect(stalled.filter(({ isDestroyed }) => isDestroyed).length).toBeGreaterThan(1);
});

test("a lone client's slow upload succeeds although it exceeds the input buffer limit", async () => {
  const { connect, pass } = await start();
  const client = connect(unfinished(900_000));
  await pass(10_000);
  client.unsent = setOf(900_000).subarray(-10);
  await pass(100);
  expect(client.received).toBe("+OK\r\n");
});

test.each<[string, (index: number) => string[], string]>([
  ["a transaction", () => ["SET", "k", "v".repeat(10_000)], "MULTI"],
  ["subscriptions", (index) => ["SUBSCRIBE", String(index).padEnd(10_000)], "PING"],
  ["patterns", (index) => ["PSUBSCRIBE", String(index).padEnd(100)], "PING"],
  ["watched keys", (index) => ["WATCH", ...times(50, (key) => `${index} ${key}`)], "PING"],
])(
  "a client that keeps adding to %s is disconnected at the hard input buffer limit",
  async (_name, wordsOf, first) => {
    const { server, connect, pass, peakBytes } = await start();
    const client = connect(requestOf([first]), ...times(300, (index) => requestOf(wordsOf(index))));
    await pass(200);
    expect([client.isDestroyed, server.inputBytes]).toEqual([true, 0]);
    expect(peakBytes()).toBeLessThanOrEqual(CEILING);
  },
);

test("a command with 100,000 empty arguments exceeds the input buffer limit and is disconnected", async () => {
  const { connect, pass } = await start();
  const client = connect(Buffer.from(`*1000000\r\n${"$0\r\n\r\n".repeat(100_000)}`));
  await pass(100);
  expect(client.isDestroyed).toBe(true);
});

test("unauthenticated clients cannot exceed the input buffer limit", async () => {
  const { connect, pass, peakBytes } = await start({ password: "secret" });
  times(20, () => connect(requestOf(times(9, () => "w".repeat(16_000))).subarray(0, -10)));
  await pass(100);
  expect(peakBytes()).toBeLessThanOrEqual(LIMIT);
  expect(peakBytes()).toBeGreaterThan(LIMIT / 2);
});

test("with the input buffer limit set to 0 (unlimited), no client is paused or disconnected", async () => {
  const { server, connect, pass } = await start({ inputBytesMax: 0 });
  const clients = times(8, () => connect(unfinished(400_000)));
  await pass(5000);
  expect(clients.filter(({ isPaused, isDestroyed }) => isPaused || isDestroyed)).toEqual([]);
  expect(server.inputBytes).toBeGreaterThan(8 * 400_000);
});

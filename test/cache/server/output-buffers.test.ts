import { createControlledClock } from "@phyxius/clock";
import { expect, onTestFinished, test } from "vitest";
import { createCache } from "../../../src/index.ts";
import {
  type Connection,
  type ConnectionHandlers,
  type Sockets,
  startServer,
} from "../../../src/server/index.ts";
import { requestOf } from "../../support/raw-client.ts";

const ENDPOINT = { host: "127.0.0.1", port: 1 };
const LIMIT = 1_000_000;

/** A socket without a kernel buffer: it is full after each write, until the test reads it. */
class TestSocket implements Connection {
  readonly remote = ENDPOINT;
  waitingBytes = 0;
  received = "";
  state: "open" | "ended" | "destroyed" = "open";
  handlers: ConnectionHandlers | undefined;

  open(handlers: ConnectionHandlers): void {
    this.handlers = handlers;
  }
  write(bytes: Uint8Array): boolean {
    if (this.state === "open") this.received += Buffer.from(bytes).toString("latin1");
    this.waitingBytes += bytes.length;
    return false;
  }
  pause(): void {}
  resume(): void {}
  end(): void {
    this.state = "ended";
  }
  destroy(): void {
    this.state = "destroyed";
    this.handlers?.onClose(null);
  }
  read(writesMax = Infinity): string {
    for (let writes = 0; writes < writesMax && this.waitingBytes > 0; writes++) {
      this.waitingBytes = 0;
      this.handlers?.onDrain?.();
    }
    return this.received;
  }
}

async function start(outputBytesMax = LIMIT) {
  const clock = createControlledClock();
  const cache = createCache({ clock, policy: "paxos" });
  onTestFinished(() => cache.stop());
  let accept: (connection: Connection) => void;
  const listen: Sockets["listen"] = async (endpoint, given) => {
    accept = given;
    return { endpoint, async close() {} };
  };
  const server = await startServer({ cache, clock, sockets: { listen } as Sockets, outputBytesMax });
  async function pass(durationMs: number): Promise<void> {
    await clock.flush();
    clock.advanceBy(durationMs);
    await clock.flush();
  }
  async function connect(...commands: string[][]): Promise<TestSocket> {
    const socket = new TestSocket();
    accept(socket);
    socket.handlers?.onBytes(Buffer.concat(commands.map(requestOf)));
    await pass(1);
    return socket;
  }
  return { cache, server, pass, connect };
}

const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;
const valueOf = (index: number, length = 600_000): string => "".padEnd(length, `value ${index};`);

test("over the output limit, stalled clients are disconnected, and a slow reader gets its whole reply", async () => {
  const { cache, server, pass, connect } = await start();
  const sockets: TestSocket[] = [];
  for (let index = 0; index < 5; index++) {
    await cache.set(`key${index}`, valueOf(index));
    sockets.push(await connect(["GET", `key${index}`]));
  }
  const [reader] = sockets as [TestSocket];
  expect(server.outputBytes).toBeGreaterThan(3 * LIMIT);
  for (let tick = 0; tick < 4; tick++) {
    reader.read(1);
    await pass(500);
  }
  expect(sockets.map(({ state }) => state)).toEqual(["open", "destroyed", "destroyed", "destroyed", "open"]);
  expect(reader.read() === bulk(valueOf(0))).toBe(true);
  sockets[4]?.destroy();
  expect((await connect(["INFO"])).read()).toMatch(/mem_clients_normal:0\r.*evicted_clients:3\r/s);
});

test.each([
  { name: "subscribers", commands: [["SUBSCRIBE", "news"]], cause: ["PUBLISH", "news", valueOf(0, 8000)] },
  { name: "monitors", commands: [["MONITOR"]], cause: ["ECHO", valueOf(0, 8000)] },
  {
    name: "tracking clients",
    commands: [
      ["HELLO", "3"],
      ["CLIENT", "TRACKING", "ON", "BCAST"],
    ],
    cause: ["SET", valueOf(0, 500), "1"],
  },
])(
  "a burst of messages to $name buffers at most twice the output limit, and disconnects only clients that do not read",
  async ({ commands, cause }) => {
    const limit = 20 * cause.join("").length;
    const { server, connect, pass } = await start(limit);
    const reader = await connect(...commands);
    for (let index = 0; index < 8; index++) await connect(...commands);
    for (let message = 0; message < 12; message++) {
      reader.read();
      (await connect(cause)).read();
      await pass(20);
      expect(server.outputBytes).toBeLessThanOrEqual(2 * limit);
    }
    expect(server.counts.evictedClients).toBeGreaterThan(0);
    expect(reader.state).toBe("open");
  },
);

test("identical replies to several clients are buffered once, and each client still gets its own exact reply", async () => {
  const { server, connect } = await start(0);
  const value = valueOf(0);
  const values = [value, value, value, `${value.slice(0, 200_000)}!${value.slice(200_001)}`];
  const sockets: TestSocket[] = [];
  for (const each of values) sockets.push(await connect(["ECHO", each]));
  expect(server.outputBytes).toBeLessThan(3 * value.length);
  expect(values.every((each, index) => sockets[index]?.read() === bulk(each))).toBe(true);
  expect(server.outputBytes).toBe(0);
});

test("a single reply larger than the output limit is sent whole to a half-closed client", async () => {
  const { connect } = await start(1000);
  const socket = await connect(["ECHO", valueOf(0)]);
  socket.handlers?.onEnd?.();
  expect([socket.read() === bulk(valueOf(0)), socket.state]).toEqual([true, "ended"]);
});

test("a negative outputBytesMax is rejected", async () => {
  await expect(start(-1)).rejects.toThrow("outputBytesMax must be a whole number of bytes");
});

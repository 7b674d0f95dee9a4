import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { connect as connectSecure } from "node:tls";
import { expect, onTestFinished, test, vi } from "vitest";
import { clientsMaxOf } from "../../../src/command/descriptors.ts";
import { startHealth } from "../../../src/command/health.ts";
import type { Settings } from "../../../src/command/settings.ts";
import { createNodeSockets, type NodeSocketsOptions } from "../../../src/server/index.ts";
import { NAMED_IDENTITY, TEST_IDENTITY } from "../../support/certificates.ts";

const host = "127.0.0.1";
const WAIT_MS = 60_000;

test.each<[Settings, number, number, number]>([
  [{}, Infinity, 10_000, 0],
  [{}, 1024, 928, 1],
  [{ members: ["cache:7400"] }, 1024, 800, 1],
  [{ maxClients: 100 }, 1024, 100, 0],
  [{}, 64, 8, 1],
])(
  "with settings %j and a limit of %d file descriptors, a node accepts %d clients",
  (settings, limit, clientsMax, warnings) => {
    const log = vi.fn<() => void>();
    expect(clientsMaxOf(settings, limit, log)).toBe(clientsMax);
    expect(log).toHaveBeenCalledTimes(warnings);
  },
);

async function openIdle(port: number, count: number): Promise<Socket[]> {
  const sockets: Socket[] = [];
  onTestFinished(() => sockets.forEach((socket) => socket.destroy()));
  while (sockets.length < count) {
    const socket = connect(port, host).on("error", () => {});
    sockets.push(socket.resume());
    await once(socket, "connect");
  }
  return sockets;
}

/**
 * Listens with at most two pending connections, and echoes to each connection that completes its handshake.
 */
async function listen(options: NodeSocketsOptions): Promise<number> {
  const listener = await createNodeSockets(options).listen(
    { host, port: 0 },
    (connection) => {
      connection.admit?.();
      connection.open({ onBytes: (bytes) => connection.write(bytes), onClose() {} });
    },
    () => 2,
  );
  onTestFinished(() => listener.close());
  return listener.endpoint.port;
}

test("idle connections to the probe port are closed, and a probe still gets its response", async () => {
  const health = await startHealth(host, 0);
  onTestFinished(() => health.close());
  const idle = await openIdle(health.port, 40);
  await vi.waitFor(
    () => expect(idle.filter(({ destroyed }) => destroyed)).toEqual(idle.slice(0, 8)),
    WAIT_MS,
  );
  expect((await fetch(`http://${host}:${health.port}/livez`)).status).toBe(200);
});

test("over the limit, the oldest connections without a TLS handshake are closed, but no established one", async () => {
  const port = await listen({ tls: TEST_IDENTITY });
  const admitted = connectSecure({ host, port, ...TEST_IDENTITY });
  onTestFinished(() => void admitted.destroy());
  admitted.write("a");
  await once(admitted, "data");
  const idle = await openIdle(port, 5);
  await vi.waitFor(
    () => expect(idle.map(({ destroyed }) => destroyed)).toEqual([true, true, true, false, false]),
    WAIT_MS,
  );
  admitted.write("b");
  expect(String(await once(admitted, "data"))).toBe("b");
});

test("a failed handshake is reported once for each cause, and a TCP health check is not", async () => {
  const messages: string[] = [];
  const port = await listen({ tls: TEST_IDENTITY, onHandshakeFailure: (message) => messages.push(message) });
  const closed = (socket: Socket): Promise<void> =>
    new Promise((resolve) =>
      socket
        .on("error", () => {})
        .on("close", resolve)
        .resume(),
    );
  await closed(connect(port, host).end());
  for (let count = 0; count < 3; count++) await closed(connect(port, host).end("PING\r\n"));
  await closed(connectSecure({ host, port, ...NAMED_IDENTITY, ca: TEST_IDENTITY.ca }));
  const expected = [
    /from 127\.0\.0\.1:\d+ failed: ERR_SSL_/,
    /from 127\.0\.0\.1:\d+ failed: its certificate was rejected with \w+SELF_SIGNED/,
  ];
  await vi.waitFor(
    () => expect(messages).toEqual(expected.map((text) => expect.stringMatching(text))),
    WAIT_MS,
  );
});

test("a listener presents a renewed certificate to the next connection", async () => {
  let identity = NAMED_IDENTITY;
  const port = await listen({ tls: () => identity });
  const messages: string[] = [];
  const caller = createNodeSockets({
    tls: TEST_IDENTITY,
    onHandshakeFailure: (message) => messages.push(message),
  });
  await expect(caller.connect({ host, port })).rejects.toThrow("self-signed");
  expect(messages).toEqual([expect.stringContaining(`a connection to ${host}:${port} failed: self-signed`)]);
  identity = TEST_IDENTITY;
  (await caller.connect({ host, port })).destroy();
});

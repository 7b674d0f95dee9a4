import { type AddressInfo, connect as connectPlain, createServer } from "node:net";
import { connect } from "node:tls";
import { createSystemClock } from "@phyxius/clock";
import { expect, onTestFinished, test } from "vitest";
import { createNodeSockets, type TlsIdentity } from "../../src/cluster/node-sockets.ts";
import { NAMED_IDENTITY, TEST_IDENTITY } from "../support/certificates.ts";
import { createMemoryInternet } from "../support/memory-sockets.ts";
import { describeSockets } from "../support/sockets-conformance.ts";

function describeOnLoopback(name: string, identity: TlsIdentity | undefined): void {
  const sockets = createNodeSockets({ tls: identity });
  describeSockets(name, {
    run: (converse) => converse({ server: sockets, client: sockets, host: "127.0.0.1" }),
    tellsResets: identity === undefined,
  });
}

describeOnLoopback("those of the operating system", undefined);
describeOnLoopback("those of the operating system with TLS", TEST_IDENTITY);

describeSockets("those in memory", {
  run(converse) {
    const internet = createMemoryInternet(createSystemClock());
    return converse({
      server: internet.machine("10.0.0.1"),
      client: internet.machine("10.0.0.2"),
      host: "10.0.0.1",
    });
  },
});

test.each([
  ["its address", TEST_IDENTITY, ["cache.internal"], "taken"],
  ["one of the names", NAMED_IDENTITY, ["cache.internal", "localhost"], "taken"],
  ["neither", NAMED_IDENTITY, ["cache.internal"], "does not match"],
  [
    "another name than serverName",
    { ...NAMED_IDENTITY, serverName: "other" },
    ["localhost"],
    "does not match",
  ],
])(
  "a TLS client accepts or rejects, as configured, a server certificate for %s",
  async (_name, tls, peerNames, outcome) => {
    const sockets = createNodeSockets({ tls, peerNames });
    const listener = await sockets.listen({ host: "127.0.0.1", port: 0 }, (connection) =>
      connection.destroy(),
    );
    onTestFinished(() => listener.close());
    const called = sockets
      .connect(listener.endpoint)
      .then((connection) => (connection.destroy(), "taken"), String);
    expect(await called).toContain(outcome);
  },
);

test("a mutual TLS listener rejects a client without a certificate", async () => {
  const heard: string[] = [];
  const listener = await createNodeSockets({ tls: TEST_IDENTITY }).listen(
    { host: "127.0.0.1", port: 0 },
    (connection) => {
      heard.push("somebody");
      connection.destroy();
    },
  );
  const stranger = connect({ host: "127.0.0.1", port: listener.endpoint.port, ca: TEST_IDENTITY.ca });
  const problem = await new Promise<Error>((resolve) => stranger.once("error", resolve));
  expect(problem.message).toMatch(/certificate required/);
  expect(heard).toEqual([]);
  await listener.close();
});

test.each([
  ["a machine that accepts and says nothing more", { tls: TEST_IDENTITY }],
  ["a proxy that does", {}],
])("connect times out and closes its socket to %s", async (_name, options) => {
  const ended: Promise<void>[] = [];
  const silent = createServer((socket) => {
    ended.push(new Promise((resolve) => socket.on("error", () => {}).once("close", () => resolve())));
    socket.resume();
  });
  await new Promise<void>((resolve) => silent.listen(0, "127.0.0.1", resolve));
  const endpoint = { host: "127.0.0.1", port: (silent.address() as AddressInfo).port };
  const proxy = "tls" in options ? undefined : endpoint;
  const connecting = createNodeSockets({ ...options, proxy, connectMs: 50 }).connect(endpoint);
  await expect(connecting).rejects.toThrow(/no connection to .*: no answer came/);
  await Promise.all(ended);
  expect(ended).toHaveLength(1);
  silent.close();
});

test("a proxy that is down is reported as unreachable, not as a refusal by the target", async () => {
  const former = await createNodeSockets().listen({ host: "127.0.0.1", port: 0 }, () => {});
  await former.close();
  const connecting = createNodeSockets({ proxy: former.endpoint }).connect({ host: "n2", port: 7400 });
  await expect(connecting).rejects.toMatchObject({ code: "unreachable" });
  await expect(connecting).rejects.toThrow(/the proxy refuses connections/);
});

test.each([
  ["ends at once, as a check of the port does", { connectMs: 60_000 }, true],
  ["says nothing", { connectMs: 10 }, false],
])("a TLS listener closes the connection of a client that %s", async (_name, options, ends) => {
  const sockets = createNodeSockets({ ...options, tls: TEST_IDENTITY });
  const listener = await sockets.listen({ host: "127.0.0.1", port: 0 }, (connection) => connection.destroy());
  onTestFinished(() => listener.close());
  const caller = connectPlain(listener.endpoint).on("error", () => {});
  if (ends) caller.end();
  await new Promise((resolve) => caller.resume().once("close", resolve));
});

test("destroying a connection while end() is in progress closes it without an error", async () => {
  const sockets = createNodeSockets();
  const listener = await sockets.listen({ host: "127.0.0.1", port: 0 }, (connection) =>
    connection.open({ onBytes() {}, onClose() {} }),
  );
  onTestFinished(() => listener.close());
  const connection = await sockets.connect(listener.endpoint);
  const closed = new Promise((onClose) => connection.open({ onBytes() {}, onClose }));
  connection.end();
  process.nextTick(() => connection.destroy());
  expect(await closed).toBeNull();
});

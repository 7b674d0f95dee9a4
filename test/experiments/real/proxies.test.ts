import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { describe, expect, onTestFinished, test } from "vitest";
import { createNodeSockets } from "../../../src/cluster/node-sockets.ts";
import { carry } from "../../../sim/experiments/real/carry.ts";
import { createProxies, type SimulatedSide } from "../../../sim/experiments/real/proxies.ts";
import type { SocketProblem, SocketReader } from "../../../sim/engine/world/sockets/port.ts";

/** A network with one machine, which sends back what it receives. */
function echoing(refusal: SocketProblem | null): SimulatedSide {
  const at = { address: "10.0.0.1", port: 1 };
  return {
    act: (work) => work(),
    sockets: {
      address: at.address,
      lookup: (host, callback) => (host === "n2" ? callback(null, ["10.0.0.2"]) : callback("ENOTFOUND", [])),
      listen: () => "EADDRINUSE",
      connect(_to, callback) {
        let reader: SocketReader | null = null;
        queueMicrotask(() => callback(refusal));
        return {
          local: at,
          remote: at,
          waitingBytes: 0,
          hasUnread: false,
          open: (given) => void (reader = given),
          write: (bytes) => reader?.bytes(bytes),
          pause() {},
          resume() {},
          end() {
            reader?.ended();
            reader?.closed(null);
          },
          reset() {},
        };
      },
    },
  };
}

async function through(inside: SimulatedSide) {
  const doors = await createProxies(inside);
  onTestFinished(() => doors.close());
  const [host = "", port] = doors.proxy.split(":");
  return { doors, sockets: createNodeSockets({ proxy: { host, port: Number(port) } }) };
}

describe("a machine's proxy", () => {
  test("forwards bytes in both directions until the connection ends", async () => {
    const { sockets } = await through(echoing(null));
    const connection = await sockets.connect({ host: "n2", port: 7400 });
    const heard = await new Promise<string>((resolve) => {
      let text = "";
      connection.open({
        onBytes: (bytes) => void (text += Buffer.from(bytes).toString()),
        onClose: () => resolve(text),
      });
      connection.write(Buffer.from("hello"));
      connection.end();
    });
    expect(heard).toBe("hello");
  });

  test("reports a refused connection and an unreachable host with different codes", async () => {
    const { sockets } = await through(echoing("ECONNREFUSED"));
    await expect(sockets.connect({ host: "n2", port: 7400 })).rejects.toMatchObject({ code: "refused" });
    await expect(sockets.connect({ host: "n9", port: 7400 })).rejects.toMatchObject({ code: "unreachable" });
  });

  test("is reported as not speaking SOCKS5 if another server is at its address", async () => {
    const other = createServer((socket) => socket.end("HTTP/1.1 400 Bad Request\r\n\r\n"));
    await new Promise<void>((resolve) => other.listen(0, "127.0.0.1", resolve));
    onTestFinished(() => void other.close());
    const { port } = other.address() as AddressInfo;
    const sockets = createNodeSockets({ proxy: { host: "127.0.0.1", port } });
    await expect(sockets.connect({ host: "n2", port: 7400 })).rejects.toThrow(
      `no connection to n2:7400 through the proxy at 127.0.0.1:${port}: the proxy does not speak SOCKS5`,
    );
  });
});

test("a local forwarding port connects to one port of another machine, and is reused", async () => {
  const { doors } = await through(echoing(null));
  const { address, port } = await doors.open({ address: "n2", port: 6379 });
  expect(await doors.open({ address: "n2", port: 6379 })).toEqual({ address, port });
  const connection = await createNodeSockets().connect({ host: address, port });
  const heard = new Promise((resolve) =>
    connection.open({ onBytes: (bytes) => resolve(Buffer.from(bytes).toString()), onClose() {} }),
  );
  connection.write(Buffer.from("PING"));
  expect(await heard).toBe("PING");
  connection.destroy();
});

test("concurrent forwarded connections of one program each get their own data", async () => {
  const { doors } = await through(echoing(null));
  const ports = await Promise.all(
    [1, 2, 3].map(
      () =>
        new Promise<number>((resolve) => {
          doors.connect({ address: "n2", port: 80 }, (_problem, port) => resolve(port));
        }),
    ),
  );
  const heard: string[] = [];
  // One after the other, because each port closes with its connection.
  for (const port of ports) {
    const connection = await createNodeSockets().connect({ host: "127.0.0.1", port });
    await new Promise<void>((resolve) => {
      connection.open({
        onBytes(bytes) {
          heard.push(Buffer.from(bytes).toString());
          resolve();
        },
        onClose() {},
      });
      connection.write(Buffer.from(String(port)));
    });
    connection.destroy();
  }
  expect(heard).toEqual(ports.map(String));
});

test("data that a program sends after its peer has half-closed still arrives", async () => {
  const server = createServer({ allowHalfOpen: true }, (program) => {
    program.on("end", () => program.end("the answer")).resume();
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  const real = connect({ host: "127.0.0.1", port, allowHalfOpen: true });
  await once(real, "connect");
  const said: string[] = [];
  let reader: SocketReader | null = null;
  const at = { address: "10.0.0.1", port: 1 };
  carry(
    real,
    {
      local: at,
      remote: at,
      waitingBytes: 0,
      hasUnread: false,
      open: (given) => void (reader = given),
      write: (bytes) => void said.push(Buffer.from(bytes).toString()),
      pause() {},
      resume() {},
      // The simulated network has other things to do, and tells of it later.
      end: () => void said.push("end"),
      reset: () => void said.push("reset"),
    },
    (work) => work(),
  );
  (reader as SocketReader | null)?.ended();
  await once(real, "close");
  expect(said).toEqual(["the answer", "end"]);
  server.close();
});

import { once } from "node:events";
import { createRequire } from "node:module";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { WebSocketServer } from "ws";
import { SocketRequests } from "../../../sim/services/record/socket-requests.ts";
import { withSubscriptions } from "../../../sim/services/workloads/recorded/replay/subscriptions.ts";
import { parseScript } from "../../../sim/services/workloads/recorded/script/script-file.ts";
import { createEventReader } from "../../../sim/services/workloads/sockets/event-stream.ts";
import { SocketClient } from "../../../sim/services/workloads/sockets/socket-client.ts";

test.each([1, 1000])("server-sent events are read in pieces of %i bytes", (size) => {
  const bytes = Buffer.from(
    "\uFEFFevent: a\r\ndata: ż\r\ndata:  b\r\n\r\n: ping\n\nevent: empty\n\ndata\r\rdata: cut\n",
  );
  const events: string[][] = [];
  const add = createEventReader((...event) => void events.push(event));
  for (let at = 0; at < bytes.length; at += size) add(bytes.subarray(at, at + size));
  expect(events).toEqual([
    ["a", "ż\n b"],
    ["message", ""],
  ]);
});

test.each([
  [{ type: "saved" }, 202],
  [{ type: "error" }, 400],
  [{ id: 7, error: "conflict" }, 400],
])("the WebSocket reply %j maps to the status %i", async (data, status) => {
  const server = new WebSocketServer({ host: "127.0.0.1", port: 0 });
  server.on("connection", (socket) => socket.on("message", (bytes) => socket.send(bytes)));
  await once(server, "listening");
  onTestFinished(() => server.close());
  // The first pong follows the message, and the second one follows the reply.
  async function settle(): Promise<void> {
    for (const socket of [...server.clients, ...server.clients])
      if (socket.readyState === socket.OPEN)
        await new Promise((done) => socket.once("pong", done).once("close", done).ping());
  }
  const client = new SocketClient({
    global: globalThis,
    require: createRequire(import.meta.url),
    settle,
    aside: (work) => work(),
  });
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/#echo`;
  expect(
    (await client.fetch(url, { method: "SEND", headers: {}, body: JSON.stringify({ data }) })).status,
  ).toBe(status);
});

test("recorded socket.io long polling is turned into connect and emit requests, even if an ack precedes its event", () => {
  const sockets = new SocketRequests();
  function poll(method: string, text: string) {
    const [url, body] = ["http://localhost/io/?EIO=4&transport=polling&sid=s&t=x&team=a", btoa(text)];
    return sockets.ofPolling(80, {
      atMs: 0,
      method,
      url,
      headers: [],
      body,
      answer: body,
      status: 200,
      answerHeaders: [],
    });
  }
  const all = [
    ...poll("POST", '40/box,{"key":"k"}\x1E40/admin,'),
    ...poll("GET", '40/box,{"sid":"b"}\x1E44/admin,{"message":"no"}\x1E43/box,0[1]\x1E42["push"]'),
    ...poll("POST", '3\x1E42/box,0["join room",7,"x"]'),
  ];
  expect(
    all.map(({ request: { method, url, body, response } }) => [method, url, body, response?.status]),
  ).toEqual([
    ["SOCKETIO", "http://localhost/io/?team=a#/box", '{"auth":{"key":"k"}}', 204],
    ["SOCKETIO", "http://localhost/io/?team=a#/admin", undefined, 401],
    [
      "EMIT",
      "http://localhost/io/?team=a#/box#join%20room",
      '{"auth":{"key":"k"},"id":7,"data2":"x","ack":true}',
      200,
    ],
  ]);
});

test("a recorded socket.io request first rejoins the rooms that were joined earlier in its namespace", () => {
  const steps = parseScript(`requests:
    - { name: listen, request: SOCKETIO /io/ }
    - { name: other, request: "EMIT /io/#/admin#join" }
    - { name: join, request: "EMIT /io/#join", json: { id: 1 } }
    - { name: bid, request: "EMIT /io/#bid" }
    - { name: leave, request: "EMIT /io/#leave" }`);
  const joined = { subscribe: { "join#1": { id: 1 } } };
  expect(withSubscriptions(steps, ["other", "join", "leave"]).map(({ name, body }) => [name, body])).toEqual([
    ["other", undefined],
    ["join", { id: 1 }],
    ["listen", joined],
    ["bid", joined],
    ["leave", joined],
  ]);
});

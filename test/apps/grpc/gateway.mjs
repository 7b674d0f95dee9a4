// Answers HTTP requests with the results of gRPC calls.
import { createServer } from "node:http";
import { promisify } from "node:util";
import { credentials, status } from "@grpc/grpc-js";
import { Numbers } from "./numbers.mjs";

const { PORT, HOST, BACKEND } = process.env;
const client = new Numbers(`${BACKEND}:50051`, credentials.createInsecure(), {
  "grpc.keepalive_time_ms": 1000,
  "grpc.keepalive_timeout_ms": 1000,
  "grpc.initial_reconnect_backoff_ms": 100,
  "grpc.max_reconnect_backoff_ms": 200,
});
const unary = (name, value, ms) =>
  promisify(client[name]).call(client, { value }, { deadline: Date.now() + ms });

const routes = {
  "/square": async () => (await unary("square", 7, 900)).value,
  "/sums"() {
    const call = client.runningSum({ deadline: Date.now() + 900 });
    // Together they exceed the flow-control window.
    for (const value of [1, 2, 3]) call.write({ value, padding: Buffer.alloc(30_000) });
    return call
      .end()
      .map(({ value }) => value)
      .toArray();
  },
  "/hang": () =>
    unary("hang", 1, 20).catch((error) =>
      error.code === status.DEADLINE_EXCEEDED ? "deadline" : Promise.reject(error),
    ),
};

createServer((request, response) => {
  routes[request.url]().then(
    (result) => response.end(String(result)),
    () => response.destroy(),
  );
}).listen(PORT, HOST);

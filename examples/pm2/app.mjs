// A visit counter whose three PM2 workers form one cluster. Each worker has its own peer port and folder.
import { once } from "node:events";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { joinCluster } from "phyxius-cache";

const worker = Number(process.env.NODE_APP_INSTANCE);
const cache = await joinCluster({
  name: `worker-${worker}`,
  listen: 7400 + worker,
  members: ["127.0.0.1:7400", "127.0.0.1:7401", "127.0.0.1:7402"],
  folder: `cache-data/${worker}`,
  policy: "multi-paxos",
  onProblem({ code, message }) {
    console.error(message);
    if (code === "failed") process.exit(1);
  },
}).catch((error) => {
  // Exit explicitly, because PM2 keeps a worker running whose module has failed to load.
  console.error(error.message);
  process.exit(1);
});

let isStopping = false;

// The workers share the application's port, as usual.
const server = createServer(async (_request, response) => {
  const [status, text] = await cache.increment("visits").then(
    (visits) => [200, visits],
    (error) => [503, error.message],
  );
  // A closed server still serves its open connections, which a proxy would keep busy for ever.
  if (isStopping) response.setHeader("Connection", "close");
  response.writeHead(status).end(`${text}\n`);
}).listen(3000, "127.0.0.1");

createServer(async (request, response) => {
  if (!["/readyz", "/safe-to-stop"].includes(request.url)) return void response.writeHead(404).end();
  const reason = request.url === "/safe-to-stop" ? await cache.whyNotSafeToStop() : cache.whyNotReady();
  response.writeHead(reason === null ? 200 : 503).end(`${reason ?? "ok"}\n`);
}).listen(7500 + worker, "127.0.0.1");

// PM2 stops a worker with SIGINT.
process.once("SIGINT", async () => {
  isStopping = true;
  // A slow client must not use up the time that the node needs to leave.
  await Promise.race([once(server.close(), "close"), sleep(5000)]);
  await cache.leave();
  process.exit(0);
});

// A visit counter whose three PM2 workers form one cluster. Each worker has its own peer port and folder.
import { createServer } from "node:http";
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

// The workers share the application's port, as usual.
const server = createServer((_request, response) => {
  cache.increment("visits").then(
    (visits) => response.end(`${visits}\n`),
    (error) => response.writeHead(503).end(`${error.message}\n`),
  );
}).listen(3000, "127.0.0.1");

createServer(async (request, response) => {
  if (!["/readyz", "/safe-to-stop"].includes(request.url)) return void response.writeHead(404).end();
  const reason = request.url === "/safe-to-stop" ? await cache.whyNotSafeToStop() : cache.whyNotReady();
  response.writeHead(reason === null ? 200 : 503).end(`${reason ?? "ok"}\n`);
}).listen(7500 + worker, "127.0.0.1");

// PM2 stops a worker with SIGINT.
process.once("SIGINT", () => server.close(() => void cache.leave().then(() => process.exit(0))));

// Two workers want to run the same job, and a lock lets one of them. Then the server fails at which the first
// has taken it.
//
//   node examples/nightly-job.mjs
//
// First over Redis with a replica, then over three nodes of this cache. Both times the workers have the same
// lock, of the package `redis-semaphore`. Needs `redis-server`, and `npm install ioredis redis-semaphore`.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import { createRequire } from "node:module";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import { Mutex } from "redis-semaphore";

const processes = [];

function start(program, ...args) {
  const child = spawn(program, args, { stdio: "ignore" });
  processes.push(child);
  return child;
}

async function kill(child) {
  child.kill("SIGKILL");
  await once(child, "exit");
}

async function freePort() {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address();
  server.close();
  await once(server, "close");
  return port;
}

/** Resolves when the server answers as expected. */
async function connect(port, command, expected) {
  const client = new Redis(port, { retryStrategy: () => 100, maxRetriesPerRequest: null });
  client.on("error", () => {});
  while (!String(await client.call(command)).includes(expected)) await sleep(50);
  return client;
}

/**
 * How many of the two workers run the job. @param fail lets the first one's server fail, and gives the second
 * one another
 */
async function countRuns(first, fail) {
  const lock = { lockTimeout: 30_000, refreshInterval: 0 };
  const isRunning = await new Mutex(first, "nightly-job", lock).tryAcquire();
  console.log(`  worker 1 ${isRunning ? "has the lock and runs the job" : "has no lock"}; its server fails`);
  first.disconnect();
  const second = await fail();
  const isRunningToo = await new Mutex(second, "nightly-job", lock).tryAcquire();
  console.log(
    `  worker 2 ${isRunningToo ? "has the lock and runs the job TOO" : "has no lock, and leaves it"}`,
  );
  second.disconnect();
  return Number(isRunning) + Number(isRunningToo);
}

async function overRedis() {
  console.log("Redis, a primary and a replica that takes over");
  const [primaryPort, replicaPort] = [await freePort(), await freePort()];
  // Nothing is written to this folder, not even what the replica gets.
  const memory = ["--save", "", "--repl-diskless-load", "on-empty-db", "--bind", "127.0.0.1", "--port"];
  const primaryServer = start("redis-server", ...memory, `${primaryPort}`);
  const replicaServer = start(
    "redis-server",
    ...memory,
    `${replicaPort}`,
    "--replicaof",
    "127.0.0.1",
    `${primaryPort}`,
  );
  const primary = await connect(primaryPort, "info", "state=online");
  // It is behind for a moment, as it may be at any time: a primary confirms a write before its replicas have
  // it.
  replicaServer.kill("SIGSTOP");
  await primary.call("client", "kill", "type", "replica");
  return countRuns(primary, async () => {
    await kill(primaryServer);
    replicaServer.kill("SIGCONT");
    const replica = await connect(replicaPort, "ping", "PONG");
    await replica.call("replicaof", "no", "one");
    return replica;
  });
}

async function overTheCache() {
  console.log("This cache, three nodes");
  const manifest = createRequire(import.meta.url).resolve("cache-sim/package.json");
  const program = join(manifest, "../bin/phyxius-cache.js");
  const ports = await Promise.all(Array.from({ length: 3 }, () => freePort()));
  const members = await Promise.all(ports.map(async () => `127.0.0.1:${await freePort()}`));
  const servers = ports.map((port, index) => {
    const cluster = [`--listen=${members[index]}`, `--members=${members.join()}`];
    return start(process.execPath, program, ...cluster, `--port=${port}`, "--http-port=0");
  });
  const clients = await Promise.all(ports.map((port) => connect(port, "ping", "PONG")));
  clients[2].disconnect();
  return countRuns(clients[0], async () => {
    await kill(servers[0]);
    return clients[1];
  });
}

try {
  const runs = { redis: await overRedis(), cache: await overTheCache() };
  const times = ["never", "once", "twice"];
  console.log(`The job ran ${times[runs.redis]} with Redis, and ${times[runs.cache]} with this cache.`);
} finally {
  for (const child of processes) child.kill("SIGKILL");
}

/**
 * Runs a Redis server, and a simple failover: n2 takes over when n1 does not answer, and n1 gives way to it.
 */
import { spawn } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";

const [, , machine, ownPort, otherPort] = process.argv;
const HOST = "127.0.0.1";
const LOOK_MS = 200;
const MISSES_MAX = 3;

const isReplica = machine === "n2";
const settings = ["--port", ownPort, "--bind", HOST, "--save", "", "--repl-diskless-sync-delay", "0"];
const server = spawn("redis-server", [...settings, ...(isReplica ? ["--replicaof", HOST, otherPort] : [])]);
server.on("error", (error) => console.error(error.message));
server.on("exit", (code) => process.exit(code ?? 1));

const [own, other] = [ownPort, otherPort].map((port) => {
  const redis = new Redis({
    port: Number(port),
    maxRetriesPerRequest: 0,
    commandTimeout: LOOK_MS,
    retryStrategy: () => LOOK_MS,
  });
  return redis.on("error", () => {});
});
const roleOf = (redis) =>
  redis.role().then(
    ([role]) => role,
    () => null,
  );

for (let misses = 0; misses < MISSES_MAX;) {
  await sleep(LOOK_MS);
  const role = await roleOf(other);
  if (isReplica) misses = role === null ? misses + 1 : 0;
  else if (role === "master") break;
}
if (isReplica) await own.replicaof("NO", "ONE");
else await own.replicaof(HOST, otherPort);
console.log(
  isReplica ? "n1 does not answer: n2 is the master" : "n2 is the master: n1 forgets what only it knows",
);

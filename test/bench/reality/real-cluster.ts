/** Three server processes on loopback, with a `redis-benchmark` for each. */
import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { freePorts } from "../../support/free-ports.ts";
import { treeCpuMs } from "../process-cpu.ts";

export const KEYS = 500;
export const VALUE_BYTES = 100;
const WARM_UP_MS = 5000;
const ROUNDS = 5;
const FAILURES_MAX = 3;
const run = promisify(execFile);

export interface Load {
  readonly command: "set" | "get" | "ping_mbulk";
  /** Of each node. */
  readonly clients: number;
  /** How many nodes have clients. Default: all. */
  readonly nodes?: number;
  readonly bytes?: number;
}

export interface Result {
  /** Operations per second, until the clients of the slowest node have done their share. */
  readonly rate: number;
  readonly latencyUs: number;
  /** Of each node, per operation of the cluster. */
  readonly cpuUs: readonly number[];
}

export type Cluster = readonly Server[];

interface Server {
  readonly port: number;
  readonly pid: number;
}

async function round(servers: readonly Server[], load: Load, requests: number): Promise<Result> {
  const { command, clients, nodes = servers.length, bytes = VALUE_BYTES } = load;
  const beforeMs = servers.map(({ pid }) => treeCpuMs(pid));
  const results = await Promise.all(
    servers.slice(0, nodes).map(async ({ port }) => {
      const flags = { h: "127.0.0.1", p: port, c: clients, r: KEYS, d: bytes, n: requests, t: command };
      const args = Object.entries(flags).flatMap(([flag, value]) => [`-${flag}`, String(value)]);
      const { stdout } = await run("redis-benchmark", [...args, "--csv"]);
      const [, rate, meanMs] = (stdout.trim().split("\n").at(-1) ?? "").replaceAll('"', "").split(",");
      return { rate: Number(rate), latencyUs: 1000 * Number(meanMs) };
    }),
  );
  return {
    rate: nodes * Math.min(...results.map(({ rate }) => rate)),
    latencyUs: results.reduce((sum, { latencyUs }) => sum + latencyUs, 0) / nodes,
    cpuUs: servers.map(
      ({ pid }, index) => (1000 * (treeCpuMs(pid) - (beforeMs[index] ?? 0))) / (nodes * requests),
    ),
  };
}

/** Warms the cluster up, and returns what measures it for about a second. */
async function prepare(servers: Cluster, load: Load): Promise<() => Promise<Result>> {
  let failures = 0;
  let requests = 10 * load.clients;
  async function next(): Promise<Result> {
    try {
      const result = await round(servers, load, requests);
      const perNode = Math.round(result.rate / (load.nodes ?? servers.length));
      requests = Math.max(10 * load.clients, Math.min(10 * requests, perNode));
      return result;
    } catch (error) {
      // redis-benchmark ends at the first command that misses its deadline.
      if (++failures > FAILURES_MAX) throw error;
      process.stderr.write(`A round failed and is repeated; is the machine busy? ${String(error)}`);
      return next();
    }
  }
  for (const warmMs = performance.now() + WARM_UP_MS; performance.now() < warmMs;) await next();
  return next;
}

/** For each cluster, the round with the median rate. They take turns, since the speed of a shared machine drifts. */
export async function measure(clusters: readonly Cluster[], load: Load): Promise<Result[]> {
  const series: { next: () => Promise<Result>; rounds: Result[] }[] = [];
  for (const cluster of clusters) series.push({ next: await prepare(cluster, load), rounds: [] });
  for (let count = 0; count < ROUNDS; count++)
    for (const { next, rounds } of series) rounds.push(await next());
  return series.map(({ rounds }) => rounds.sort((a, b) => a.rate - b.rate)[ROUNDS >> 1] as Result);
}

async function untilReady({ port }: Server): Promise<void> {
  const write = () =>
    run("redis-cli", ["-h", "127.0.0.1", "-p", String(port), "set", "ready", "1"]).catch(() => null);
  for (let attempt = 0; (await write())?.stdout.trim() !== "OK"; attempt++) {
    assert.ok(
      attempt < 300,
      `redis-cli cannot write to port ${port}: is redis-tools installed, and the policy known?`,
    );
    await sleep(200);
  }
}

export async function withClusters<T>(
  [policy, ...others]: readonly string[],
  work: (clusters: readonly Cluster[]) => Promise<T>,
): Promise<T> {
  if (policy === undefined) return work([]);
  const ports = await freePorts(6);
  const members = ports.slice(3).map((port) => `127.0.0.1:${port}`);
  const servers = ports.slice(0, 3).map((port, index) => {
    const flags = [
      `--port=${port}`,
      "--http-port=0",
      `--policy=${policy}`,
      `--listen=${members[index]}`,
      `--members=${members.join()}`,
    ];
    const child = spawn(process.execPath, ["bin/phyxius-cache.js", ...flags], { stdio: "ignore" });
    return { port, pid: child.pid ?? 0, child, exit: once(child, "exit") };
  });
  try {
    for (const server of servers) await untilReady(server);
    return await withClusters(others, (rest) => work([servers, ...rest]));
  } finally {
    for (const { child } of servers) child.kill("SIGKILL");
    await Promise.all(servers.map(({ exit }) => exit));
  }
}

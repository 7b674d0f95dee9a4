/**
 * Starts real servers from the configuration that a study prints for its winner, and compares them with the
 * study's figures.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import type { StudyReport } from "../../../sim/experiments/study/explore.ts";
import { FRAME, FrameParser } from "../../../src/cluster/frames.ts";
import { cli } from "../../support/cli.ts";
import { defined } from "../../support/defined.ts";
import { freePorts } from "../../support/free-ports.ts";
import { folderWith } from "../../support/small-study.ts";

const SERVER = fileURLToPath(new URL("../../../bin/phyxius-cache.js", import.meta.url));
const HOST = "127.0.0.1";
/**
 * This is long enough that a busy computer adds little to it, and far beyond what the default timing suits.
 */
const ONE_WAY_MS = 400;
const PER_SECOND = 10;
const KEYS = 1000;
const [WARM_UP_MS, MEASURED_MS] = [12_000, 20_000];

const studyOf = (policy: string): string => `name: small
story: Which timing suits three distant sites?
scenario:
  cluster: { machines: 3 }
  network: { latency: { kind: constant, delay: ${ONE_WAY_MS}ms } }
  workload:
    { clients: 3, rate: ${PER_SECOND}/s, arrivals: even, keys: ${KEYS}, mix: { get: 1, set: 1 }, deadline: 8s, begins: 16s, warmUp: 12s }
  phases: { safety: 45s, settle: 9s, audit: 20s }
policies: [${policy}]
settings:
  usual: {}
  patient: { timing: { retryMs: 1200ms, retryMsMax: 4s } }
measures: [messages, read-p50, write-p50]
cost: messages
bounds: ["availability >= 90%"]
seeds: 2
confirmSeeds: 0
`;

/**
 * Forwards each connection to `target` after a delay in each direction, and reports the protocol messages
 * that pass.
 */
async function startProxy(port: number, target: number, onMessage: () => void): Promise<void> {
  const sockets: Socket[] = [];
  function forward(from: Socket, to: Socket): void {
    const parser = new FrameParser(2 ** 30);
    sockets.push(from.setNoDelay());
    from.on("error", () => {}).on("close", () => setTimeout(() => to.destroy(), ONE_WAY_MS));
    from.on("data", (bytes: Buffer) => {
      parser.push(Buffer.from(bytes), (kind) => {
        if (kind === FRAME.message) onMessage();
        return true;
      });
      setTimeout(() => to.write(bytes), ONE_WAY_MS);
    });
  }
  const proxy = createServer((caller) => {
    const callee = connect(target, HOST);
    forward(caller, callee);
    forward(callee, caller);
  });
  onTestFinished(() => {
    proxy.close();
    for (const socket of sockets) socket.destroy();
  });
  await once(proxy.listen(port, HOST), "listening");
}

async function untilReady(server: ChildProcess): Promise<void> {
  const lines: string[] = [];
  for await (const line of createInterface({ input: defined(server.stdout) })) {
    if (line.includes('"message":"ready"')) return void server.stdout?.resume();
    lines.push(line);
  }
  throw new Error(`the server ended:\n${lines.join("\n")}`);
}

/** Starts three servers that reach each other only through the proxies. Returns their ports for clients. */
async function startServers(config: string, onMessage: () => void): Promise<number[]> {
  const ports = await freePorts(9);
  const nodes = [0, 3, 6].map((first) => ports.slice(first, first + 3) as [number, number, number]);
  const members = nodes.map(([, , proxy]) => `${HOST}:${proxy}`).join();
  await Promise.all(
    nodes.map(async ([port, peers, proxy], index) => {
      await startProxy(proxy, peers, onMessage);
      const flags = {
        config,
        port,
        members,
        name: `n${index + 1}`,
        listen: peers,
        advertise: `${HOST}:${proxy}`,
      };
      const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
      const server = spawn(process.execPath, [SERVER, ...args, "--http-port=0", "--log=json"], {
        stdio: ["ignore", "pipe", "inherit"],
      });
      onTestFinished(() => void server.kill("SIGKILL"));
      await untilReady(server);
    }),
  );
  return nodes.map(([port]) => port);
}

/**
 * Sends a command on its own connection, so that it waits for no other, and returns its latency. A failure
 * takes forever.
 */
async function latencyMsOf(port: number, command: string): Promise<number> {
  const socket = connect(port, HOST);
  await once(socket, "connect");
  const startMs = performance.now();
  socket.write(`${command}\r\n`);
  const [reply] = await once(socket, "data");
  socket.destroy();
  return String(reply).startsWith("-") ? Infinity : performance.now() - startMs;
}

/** Sends the study's workload for this long, and returns the latencies of the reads and of the writes. */
async function sendWorkload(
  ports: readonly number[],
  lastsMs: number,
  firstKey: number,
): Promise<Promise<number>[][]> {
  const [reads, writes]: [Promise<number>[], Promise<number>[]] = [[], []];
  const startMs = performance.now();
  for (let index = 0; index < (lastsMs / 1000) * PER_SECOND; index++) {
    const [port, key] = [defined(ports[index % 3]), `k${(firstKey + index) % KEYS}`];
    if (index % 2 === 0) reads.push(latencyMsOf(port, `GET ${key}`));
    else writes.push(latencyMsOf(port, `SET ${key} v${index}`));
    await sleep(Math.max(0, startMs + ((index + 1) * 1000) / PER_SECOND - performance.now()));
  }
  return [reads, writes];
}

const median = (values: readonly number[]): number =>
  defined(values.toSorted((a, b) => a - b)[values.length >> 1]);

test.each(["multi-paxos", "abd"])(
  "real %s servers with the recommended configuration are within 15 percent of the simulated message counts and latencies",
  async (policy) => {
    const cwd = folderWith(studyOf(policy));
    const { stdout, stderr } = await cli(["explore", "small.yaml", "--out", "out", "--workers", "1"], {
      cwd,
    });
    expect(stdout, stderr).toContain("patient");
    const report = JSON.parse(readFileSync(join(cwd, "out/small.json"), "utf8")) as StudyReport;
    expect(report.search?.cheapest).toBe(`${policy} (patient)`);
    const config = defined(report.deployments?.[0]?.serverConfig);
    for (const line of config.split("\n")) expect(stdout).toContain(line);
    writeFileSync(join(cwd, "server.yaml"), config);

    let messageCount = 0;
    const ports = await startServers(join(cwd, "server.yaml"), () => messageCount++);
    await sendWorkload(ports, WARM_UP_MS, 0);
    const countBefore = messageCount;
    const sent = await sendWorkload(ports, MEASURED_MS, KEYS / 2);
    const measuredCount = messageCount - countBefore;
    const [reads = [], writes = []] = await Promise.all(sent.map((latencies) => Promise.all(latencies)));
    const successCount = [...reads, ...writes].filter(Number.isFinite).length;

    const real = {
      messages: measuredCount / successCount,
      "read-p50": median(reads),
      "write-p50": median(writes),
    };
    const { estimates } = defined(report.rows.find((row) => row.policy === report.search?.cheapest));
    for (const [name, value] of Object.entries(real)) {
      const studied = defined(estimates[report.measures.indexOf(name)]?.value);
      console.log(`${policy} ${name}: real ${value}, studied ${studied}`);
      expect
        .soft(Math.abs(value / studied - 1), `${name}: real ${value}, studied ${studied}`)
        .toBeLessThan(0.15);
    }
  },
);

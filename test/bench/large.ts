/**
 * Servers with many keys of 100 bytes, beside redis-server: `npm run bench -- large [KEYS]... [single|cluster] [preload]`. Needs Linux.
 * With `preload`, the cluster finds most keys in its logs, which saves minutes.
 * Times and rates go by the CPU time of a node's main thread, which other work on the machine hardly changes.
 */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePorts } from "../support/free-ports.ts";
import { LargeNode } from "./large-node.ts";
import { createLogFormat } from "../../src/storage/wal/log-format.ts";
import { createFileDisk } from "../../src/storage/wal/file-disk.ts";
import { readLog } from "../../src/storage/wal/read-log.ts";
import { signOf } from "../../src/storage/wal/vote-log.ts";

interface Bench {
  readonly keys: number;
  readonly folder: string;
  readonly nodes: LargeNode[];
  readonly start: (...given: ConstructorParameters<typeof LargeNode>) => Promise<LargeNode>;
  readonly say: (what: string, figure: string) => void;
}

const VALUE = "v".repeat(100);
const KEYS_PER_MSET = 200;
const ATTEMPTS_MAX = 20;
const CALLS = 50;
const whole = (number: number): string => Math.round(number).toLocaleString("en-US");

export async function largeFigures(print: (line?: string) => void, words: readonly string[]): Promise<void> {
  const sizes = words.map(Number).filter((size) => size > 0);
  for (const keys of sizes.length > 0 ? sizes : [100_000, 1_000_000]) {
    const nodes: LargeNode[] = [];
    const bench: Bench = {
      keys,
      nodes,
      folder: mkdtempSync(join(tmpdir(), "bench-large-")),
      start(...given) {
        const node = new LargeNode(...given);
        nodes.push(node);
        return node.ready();
      },
      say: (what, figure) => print(`  ${what.padEnd(36)}${figure}`),
    };
    try {
      for (const kind of words.includes("cluster") ? [] : (["redis", "ours"] as const)) {
        print(`${whole(keys)} keys: ${kind === "redis" ? "redis-server" : "one node"}`);
        await single(bench, kind);
      }
      if (words.includes("single")) continue;
      print(`${whole(keys)} keys: three nodes with write-ahead logs`);
      await cluster(bench, words.includes("preload") ? Math.floor(0.99 * keys) : 0);
    } finally {
      await Promise.all(nodes.map((node) => node.stop("SIGKILL")));
      rmSync(bench.folder, { recursive: true, force: true });
    }
  }
}

async function single(bench: Bench, kind: "ours" | "redis"): Promise<void> {
  const [port = 0, httpPort] = await freePorts(2);
  const node = await bench.start(kind, port, kind === "ours" ? ["--http-port", String(httpPort)] : []);
  await fill(bench, node);
  await commands(bench, node);
  const beforeMs = node.cpuMs();
  await node.client.flushall();
  bench.say("FLUSHALL", `${(node.cpuMs() - beforeMs).toFixed(2)} ms`);
  assert.equal(await node.client.dbsize(), 0);
  await node.stop("SIGKILL");
}

async function cluster(bench: Bench, preloaded: number): Promise<void> {
  const { keys, folder, say } = bench;
  const ports = await freePorts(12);
  const addresses = ports.slice(4, 8).map((port) => `127.0.0.1:${port}`);
  async function member(index: number, rate?: string): Promise<LargeNode> {
    const flags = {
      "http-port": ports[8 + index],
      name: `n${index}`,
      listen: addresses[index],
      members: addresses.slice(0, 3).join(),
      journal: join(folder, `n${index}`),
    };
    const words = Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, String(value)]);
    const node = await bench.start("ours", ports[index] as number, words);
    if (rate !== undefined)
      say(rate, `${whole((1000 * keys) / node.cpuMs())} keys/s, with the start of the process`);
    // Until now it had no clients.
    node.longestTurnMs = 0;
    return node;
  }
  const startAll = () => Promise.all([member(0), member(1), member(2)]);
  let founders = await startAll();
  const emptyBytes = founders[0].rssBytes();
  if (preloaded > 0) {
    await founders[0].client.set("key:0", VALUE);
    await sleep(1000);
    await Promise.all(founders.map((node) => node.stop("SIGKILL")));
    await preload(
      [0, 1, 2].map((index) => join(folder, `n${index}`)),
      preloaded,
    );
    founders = await startAll();
  }
  const [first, second, third] = founders;
  await fill(bench, first, preloaded, emptyBytes);
  await commands(bench, first);
  await during(bench, first, "listing", async () => {
    let count = 0;
    for await (const page of first.client.scanStream({ match: "key:*", count: 1000 }))
      count += (page as string[]).length;
    assert.equal(count, keys);
  });
  await during(bench, first, "rolling restart", async () => {
    await second.stop("SIGTERM");
    assert.doesNotMatch(second.log, /without having handed over/);
    await member(1, "restart from the log");
  });
  await during(bench, first, "catch-up", async () => {
    await third.stop("SIGKILL");
    rmSync(join(folder, "n2"), { recursive: true });
    await member(2, "catch-up of an empty node");
  });
  await during(bench, first, "join", async () => {
    const { client } = await member(3);
    // It is a member before it has its three quarters of the keys.
    while (Number(/db0:keys=(\d+)/.exec(await client.info("keyspace"))?.[1] ?? 0) < 0.73 * keys)
      await sleep(500);
  });
  await during(bench, first, "leave", async () => bench.nodes.at(-1)?.stop("SIGTERM"));
  assert.equal(await first.client.dbsize(), keys);
  await during(bench, first, "1 % more keys expire", async () => {
    for (let from = 0; from < keys / 100; from += KEYS_PER_MSET) {
      await Promise.allSettled(
        namesOf("brief", from, keys / 100).map((key) => first.client.set(key, VALUE, "PX", 2000)),
      );
    }
    await sleep(8000);
  });
  assert.equal(await first.client.dbsize(), keys);
}

/** Appends copies of the record of `key:0` to each log, with votes for them. */
async function preload(folders: readonly string[], keys: number): Promise<void> {
  const format = createLogFormat();
  const disks = folders.map(createFileDisk);
  const logs = await Promise.all(disks.map((disk) => readLog(disk, format)));
  const [model] = logs.flatMap(({ records }) => records.get("key:0") ?? []);
  assert.ok(model !== undefined);
  for (let from = 0; from < keys; from += KEYS_PER_MSET) {
    const records = namesOf("key", from, keys).map((key) => ({ ...model, key }));
    const [entries, votes] = [records.map((record) => format.record(record)), records.map(signOf)];
    for (const [index, { life }] of logs.entries()) {
      assert.ok(life !== null);
      await disks[index]?.append(Buffer.concat([...entries, format.life({ ...life, votes })]));
    }
  }
  await Promise.all(disks.map((disk) => disk.close()));
}

function namesOf(prefix: string, from: number, end: number): string[] {
  return Array.from(
    { length: Math.min(KEYS_PER_MSET, end - from) },
    (_, place) => `${prefix}:${from + place}`,
  );
}

async function fill(bench: Bench, node: LargeNode, first = 0, emptyBytes = node.rssBytes()): Promise<void> {
  const { keys, say } = bench;
  await during(bench, node, "fill", async () => {
    for (let from = first; from < keys; from += KEYS_PER_MSET) {
      const words = namesOf("key", from, keys).flatMap((key) => [key, VALUE]);
      for (let attempt = 1; (await node.client.mset(words).catch(String)) !== "OK"; attempt++) {
        assert.ok(attempt < ATTEMPTS_MAX, `MSET fails again and again: ${node.log}`);
      }
    }
  });
  say(
    "RSS per key",
    `${whole((node.rssBytes() - emptyBytes) / keys)} bytes, above ${whole(emptyBytes / 1e6)} MB when empty`,
  );
}

async function commands({ say, keys }: Bench, node: LargeNode): Promise<void> {
  assert.equal(await node.client.dbsize(), keys);
  for (const [command = "", ...words] of [["DBSIZE"], ["RANDOMKEY"], ["SCAN", "0"], ["INFO"]]) {
    const beforeMs = node.cpuMs();
    for (let call = 0; call < CALLS; call++) await node.client.call(command, words);
    say(command, `${((node.cpuMs() - beforeMs) / CALLS).toFixed(2)} ms`);
  }
}

/** A client increments a counter meanwhile, which shows whether a write was refused or lost. */
async function during(
  { nodes, say }: Bench,
  node: LargeNode,
  what: string,
  work: () => Promise<unknown>,
): Promise<void> {
  for (const each of nodes) each.longestTurnMs = 0;
  const client = node.client.duplicate();
  const writes = { acknowledged: 0, failed: 0, isOver: false };
  const writing = (async () => {
    for (; !writes.isOver; await sleep(20)) {
      await client.incr("counter").then(
        () => writes.acknowledged++,
        () => writes.failed++,
      );
    }
  })();
  try {
    await work();
    await untilQuiet(nodes.filter(({ isRunning }) => isRunning));
  } finally {
    writes.isOver = true;
    await writing;
    client.disconnect();
  }
  assert.ok(
    Number(await node.client.getdel("counter")) >= writes.acknowledged,
    `a write was lost during ${what}`,
  );
  const turnMs = Math.max(...nodes.map(({ longestTurnMs }) => longestTurnMs));
  const turn = turnMs === 0 ? "" : `longest turn ${whole(turnMs)} ms, `;
  say(what, `${turn}${writes.failed} of ${whole(writes.acknowledged + writes.failed)} writes failed`);
}

/** Background work belongs to what has caused it. */
async function untilQuiet(nodes: readonly LargeNode[]): Promise<void> {
  for (let seconds = 0; seconds < 60; seconds++) {
    const before = nodes.map((node) => node.cpuMs());
    await sleep(1000);
    if (nodes.every((node, place) => node.cpuMs() - (before[place] ?? 0) < 100)) return;
  }
}

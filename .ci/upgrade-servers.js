// Upgrades three server processes from an earlier release, rolls them back, and upgrades
// them again. The simulated upgrades do not cover this, because their nodes do not find each other as servers
// do.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";

const PRESENT = process.cwd();
const MEMBERS = [0, 1, 2];
const SPARE = 3;
/** Only catches hangs. */
const LIMIT_MS = 120_000;

/** @typedef {Awaited<ReturnType<typeof createServers>>} Servers */

/**
 * @param {string} old a built checkout @param {string} policy
 * @param {boolean} hasIdentity whether that release has cluster identities; if not, leftover folders are
 * tried
 * @param {string} present the checkout or installed package to upgrade to
 */
export async function upgradeServers(old, policy, hasIdentity, present = PRESENT) {
  const servers = await createServers(policy);
  try {
    if (!hasIdentity) await keepLeftoverFolders(servers, old);
    await Promise.all(MEMBERS.map((node) => servers.start(node, old)));
    const writer = startWriter(servers);
    for (const release of [present, old, present]) {
      for (const node of MEMBERS) {
        await servers.stop(node, node === 1 ? "SIGKILL" : "SIGTERM");
        await servers.start(node, release);
        await writer.check(node);
        assert.doesNotMatch(servers.outputOf(node), /discarded data|other-cluster/);
      }
      if (release === present)
        await retry(() => assert.equal(new Set(MEMBERS.map(servers.identityOf)).size, 1));
    }
    if (!hasIdentity) await startLeftovers(servers, old, writer.check);
    console.log(
      `${policy}: servers kept all ${writer.count()} acknowledged writes through upgrade and rollback`,
    );
  } finally {
    await servers.close();
  }
}

/**
 * Starts three servers of a package, and reads through one what a script wrote through another. @param
 * {string} release
 */
export async function tryServers(release) {
  const servers = await createServers("multi-paxos");
  try {
    await Promise.all(MEMBERS.map((node) => servers.start(node, release)));
    await retry(() =>
      servers.clientOf(0).eval("redis.call('SET', KEYS[1], string.format('%03d', 7))", 1, "key"),
    );
    assert.equal(await retry(() => servers.clientOf(2).get("key")), "007");
  } finally {
    await servers.close();
  }
}

/**
 * Runs an earlier cluster with the same names, up to a higher epoch. @param {Servers} servers @param {string}
 * old
 */
async function keepLeftoverFolders(servers, old) {
  await Promise.all(MEMBERS.map((node) => servers.start(node, old)));
  await retry(() => servers.clientOf(0).set("foreign", "1"));
  cpSync(join(servers.folderOf(1), "log"), `${servers.folderOf(1)}.leftover`);
  await servers.start(SPARE, old);
  await servers.stop(SPARE, "SIGTERM");
  for (const node of MEMBERS) {
    await servers.stop(node, "SIGKILL");
    rmSync(servers.folderOf(node), { recursive: true });
  }
}

/** @param {Servers} servers @param {string} old @param {(node: number) => Promise<void>} check */
async function startLeftovers(servers, old, check) {
  await servers.stop(1, "SIGTERM");
  cpSync(`${servers.folderOf(1)}.leftover`, join(servers.folderOf(1), "log"));
  await servers.start(1, PRESENT);
  assert.match(servers.outputOf(1), /discarded data/);
  await check(1);

  servers.launch(SPARE, old);
  await retry(() => assert.match(servers.outputOf(0), /so this node ignores it/));
  await check(0);
  await servers.stop(SPARE, "SIGKILL");
  await servers.start(SPARE, PRESENT);
  assert.match(servers.outputOf(SPARE), /discarded data/);
  await check(SPARE);
}

/** Writes new keys through all members until the servers are closed. @param {Servers} servers */
function startWriter(servers) {
  /** @type {string[]} */
  const acknowledged = [];
  async function write() {
    for (let count = 0; !servers.isClosed(); count++) {
      const key = `k${count}`;
      const reply = await servers
        .clientOf(count % MEMBERS.length)
        .set(key, key)
        .catch(() => null);
      if (reply === "OK") acknowledged.push(key);
      await sleep(100);
    }
  }
  void write();
  return {
    count: () => acknowledged.length,
    /** Waits for further writes, and reads all keys. @param {number} node */
    check: async (node) => {
      const wanted = acknowledged.length + MEMBERS.length;
      await retry(() => assert.ok(acknowledged.length >= wanted, "no write succeeds"));
      const keys = [...acknowledged];
      assert.deepEqual(await retry(() => servers.clientOf(node).mget("foreign", ...keys)), [null, ...keys]);
    },
  };
}

/** @param {string} policy */
async function createServers(policy) {
  const root = mkdtempSync(join(tmpdir(), "upgrade-"));
  const ports = await freePorts(2 * (SPARE + 1));
  /**
   * @type {Map<number, { child: import("node:child_process").ChildProcess, exit: Promise<unknown>, output:
   * string, client: Redis }>}
   */
  const nodes = new Map();
  let isClosed = false;
  const nodeOf = (/** @type {number} */ node) => nodes.get(node) ?? assert.fail(`n${node} never ran`);
  const folderOf = (/** @type {number} */ node) => join(root, `n${node}`);
  const addressOf = (/** @type {number} */ node) => `127.0.0.1:${ports[2 * node]}`;

  /** @param {number} node @param {string} release */
  function launch(node, release) {
    const port = ports[2 * node + 1] ?? 0;
    const members = MEMBERS.map(addressOf).join();
    const settings = {
      port,
      "http-port": 0,
      policy,
      name: `n${node}`,
      listen: addressOf(node),
      members,
      journal: folderOf(node),
    };
    const flags = Object.entries(settings).map(([name, value]) => `--${name}=${value}`);
    const child = spawn(process.execPath, [join(release, "bin/phyxius-cache.js"), ...flags]);
    const client = new Redis(port, "127.0.0.1", { enableOfflineQueue: false, maxRetriesPerRequest: 0 });
    client.on("error", () => {});
    const started = { child, exit: once(child, "exit"), output: "", client };
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (started.output += text));
    nodes.set(node, started);
  }

  /** @param {number} node @param {NodeJS.Signals} signal */
  async function stop(node, signal) {
    const { child, exit, client } = nodeOf(node);
    child.kill(signal);
    await exit;
    client.disconnect();
  }

  return {
    launch,
    stop,
    folderOf,
    /** @param {number} node @param {string} release */
    async start(node, release) {
      launch(node, release);
      await retry(() => assert.match(nodeOf(node).output, /"message":"ready"/));
    },
    clientOf: (/** @type {number} */ node) => nodeOf(node).client,
    outputOf: (/** @type {number} */ node) => nodeOf(node).output,
    identityOf: (/** @type {number} */ node) =>
      /cluster \["(.+?)"/.exec(readFileSync(join(folderOf(node), "log"), "latin1"))?.[1] ??
      assert.fail(`n${node} has no identity`),
    isClosed: () => isClosed,
    async close() {
      isClosed = true;
      await Promise.all([...nodes.keys()].map((node) => stop(node, "SIGKILL")));
      rmSync(root, { recursive: true, force: true });
    },
  };
}

/** @param {number} count */
async function freePorts(count) {
  const listeners = Array.from({ length: count }, () => createServer().listen(0, "127.0.0.1"));
  await Promise.all(listeners.map((listener) => once(listener, "listening")));
  const ports = listeners.map(
    (listener) => /** @type {import("node:net").AddressInfo} */ (listener.address()).port,
  );
  await Promise.all(listeners.map((listener) => once(listener.close(), "close")));
  return ports;
}

/** @template T @param {() => T | Promise<T>} attempt @returns {Promise<T>} */
async function retry(attempt) {
  for (const endMs = Date.now() + LIMIT_MS; ; await sleep(100)) {
    try {
      return await attempt();
    } catch (error) {
      if (Date.now() > endMs) throw error;
    }
  }
}

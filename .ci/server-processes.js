// Runs the nodes of a cluster as processes, each on the release that the caller chooses.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { Redis } from "ioredis";
import { freePorts } from "../dist/test/support/free-ports.js";

export const MEMBERS = [0, 1, 2];
const EMBEDDED_NODE = fileURLToPath(new URL("embedded-node.js", import.meta.url));
/** Only catches hangs. */
const LIMIT_MS = 120_000;

/** @typedef {Awaited<ReturnType<typeof createServers>>} Servers */

/** Writes new keys through all members until the servers are closed. @param {Servers} servers */
export function startWriter(servers) {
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
      const readAll = () => Promise.all(keys.map((key) => servers.clientOf(node).get(key)));
      assert.deepEqual(await retry(readAll), keys);
    },
  };
}

/**
 * @param {{ policy?: string, password?: string, hasLogs?: boolean, isEmbedded?: boolean }} options with
 * `isEmbedded`, each process calls `joinCluster` and `startServer`, instead of running the command
 */
export async function createServers({ policy, password, hasLogs = true, isEmbedded = false }) {
  const root = mkdtempSync(join(tmpdir(), "upgrade-"));
  const ports = await freePorts(2 * MEMBERS.length);
  /**
   * @type {Map<number, { child: import("node:child_process").ChildProcess, exit: Promise<unknown>, output:
   * string, client: Redis }>}
   */
  const nodes = new Map();
  let isClosed = false;
  const nodeOf = (/** @type {number} */ node) => nodes.get(node) ?? assert.fail(`n${node} never ran`);
  const folderOf = (/** @type {number} */ node) => join(root, `n${node}`);
  const addressOf = (/** @type {number} */ node) => `127.0.0.1:${ports[2 * node]}`;

  /** @param {number} node @param {string} release @param {string[]} moreFlags */
  function launch(node, release, ...moreFlags) {
    const port = ports[2 * node + 1] ?? 0;
    const members = MEMBERS.map(addressOf).join();
    const settings = {
      port,
      "http-port": 0,
      policy,
      password,
      name: `n${node}`,
      listen: addressOf(node),
      members,
      journal: hasLogs ? folderOf(node) : undefined,
    };
    const flags = Object.entries(settings).flatMap(([name, value]) =>
      value === undefined ? [] : `--${name}=${value}`,
    );
    const program = isEmbedded ? [EMBEDDED_NODE, release] : [join(release, "bin/phyxius-cache.js")];
    const child = spawn(process.execPath, [...program, ...flags, ...moreFlags]);
    const client = new Redis(port, "127.0.0.1", {
      enableOfflineQueue: false,
      maxRetriesPerRequest: 0,
      ...(password && { password }),
    });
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
    /** @param {number} node @param {string} release @param {string[]} moreFlags */
    async start(node, release, ...moreFlags) {
      launch(node, release, ...moreFlags);
      await retry(() => assert.match(nodeOf(node).output, /"message":"ready"/));
    },
    clientOf: (/** @type {number} */ node) => nodeOf(node).client,
    outputOf: (/** @type {number} */ node) => nodeOf(node).output,
    exitCodeOf: (/** @type {number} */ node) =>
      retry(() => nodeOf(node).child.exitCode ?? assert.fail(`n${node} still runs`)),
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

/** @template T @param {() => T | Promise<T>} attempt @returns {Promise<T>} */
export async function retry(attempt) {
  for (const endMs = Date.now() + LIMIT_MS; ; await sleep(100)) {
    try {
      return await attempt();
    } catch (error) {
      if (Date.now() > endMs) throw error;
    }
  }
}

/**
 * The same operations against Redis with a replica that takes over:
 *
 *     npx cache-sim run ./examples/redis-failover/split.yaml --real --programs ./examples/redis-failover/redis.ts
 *
 * It needs `redis-server` (`apt install redis-server`) and the package `ioredis`.
 */
import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import type { Programs } from "cache-sim/system";
import { Redis } from "ioredis";

const PORT = 6379;
const OPTIONS = { maxRetriesPerRequest: 0, enableOfflineQueue: false, connectTimeout: 500 };
const FAILOVER = fileURLToPath(new URL("./failover.mjs", import.meta.url));

export const programs: Programs = {
  problem: () =>
    spawnSync("redis-server", ["--version"]).status === 0
      ? null
      : "there is no redis-server: install it, on Debian with `apt install redis-server`",

  adapt: (operation) => (["get", "set", "delete"].includes(operation.f) ? operation : null),

  /**
   * n1 is the master at first. On n2, a second program watches it, and makes n2 the master when it is gone.
   */
  async start({ machine, port, addressOf }) {
    const own = await port("clients");
    const other = await addressOf(machine === "n1" ? "n2" : "n1", PORT);
    return {
      command: process.execPath,
      args: [FAILOVER, machine, String(own), String(other.port)],
      listens: { [PORT]: own },
    };
  },

  async isReady({ port }) {
    const redis = new Redis({ ...OPTIONS, port: await port("clients"), lazyConnect: true });
    redis.on("error", () => {});
    try {
      await redis.connect();
      const [role, , , state] = await redis.role();
      return role === "master" || state === "connected";
    } catch {
      return false;
    } finally {
      redis.disconnect();
    }
  },

  /** Clients ask the server on their machine who the master is, and go there. */
  async clients({ machine, port, addressOf, signal }) {
    const own = new Redis({ ...OPTIONS, port: await port("clients") });
    const other = new Redis({ ...OPTIONS, ...(await addressOf(machine === "n1" ? "n2" : "n1", PORT)) });
    for (const redis of [own, other]) {
      redis.on("error", () => {});
      signal.addEventListener("abort", () => redis.disconnect());
    }
    return async ({ f, key, input }) => {
      try {
        const master = (await own.role())[0] === "master" ? own : other;
        if (f === "get") return { result: "ok", output: await master.get(key), error: null };
        if (f === "delete") await master.del(key);
        else await master.set(key, (input as { value: string }).value);
        return { result: "ok", error: null };
      } catch (error) {
        // A refusal changes nothing. After anything else, nobody knows.
        const { message } = error as Error;
        const isRefusal = f === "get" || /^(READONLY|LOADING|MASTERDOWN)/.test(message);
        return { result: isRefusal ? "fail" : "indeterminate", error: message };
      }
    };
  },
};

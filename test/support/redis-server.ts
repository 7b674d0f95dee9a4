import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { freePorts } from "./free-ports.ts";

const version = spawnSync("redis-server", ["--version"], { encoding: "utf8" });

/** Whether `redis-server` is installed. On Debian, run `apt-get install redis-server`. */
export const hasRedis = version.status === 0;

export interface RedisServer {
  readonly port: number;
  stop(): Promise<void>;
}

/** Starts Redis without persistence, and resolves when it accepts connections. */
export async function startRedis(): Promise<RedisServer> {
  const [port] = (await freePorts(1)) as [number];
  const redis = spawn("redis-server", ["--port", String(port), "--bind", "127.0.0.1", "--save", ""], {
    stdio: "pipe",
  });
  let log = "";
  for await (const text of redis.stdout) {
    log += String(text);
    if (log.includes("Ready to accept connections")) break;
  }
  return {
    port,
    async stop() {
      redis.kill();
      await once(redis, "exit");
    },
  };
}

/**
 * The recorded conversations are those of Redis 7.0, which Debian 12 has. Other versions word some replies
 * differently.
 */
export const hasRecordedRedis = hasRedis && version.stdout.includes(" v=7.0.");

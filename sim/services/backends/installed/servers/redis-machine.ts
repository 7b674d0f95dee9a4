/** Redis beside a user's services. */
import type { Setup } from "../setup.ts";

export interface RedisSettings {
  /** The copies that `cache-sim record` has made of it, with their logins. Each run starts from them. */
  readonly data?: string | readonly string[];
  /**
   * What survives a crash. `rdb`, the default of Redis: the last snapshot. `everysec` and `always`: the append-only file, with that
   * `appendfsync`. `none`: only what `setup` wrote. With `data`, the default is that of the recorded server.
   */
  readonly persistence?: "none" | "rdb" | "everysec" | "always";
  /** Where Redis cannot run, use an empty `cache()` instead of failing. The verdict then says what it could not find. */
  readonly fallback?: boolean;
  /** Adds a second machine with an asynchronous replica. The service's name leads to the current primary. */
  readonly replica?: boolean;
  /** How long the primary must be silent before the replica is promoted, 1000 by default. */
  readonly failoverMs?: number;
  readonly password?: string;
  /** Further lines of `redis.conf`, as `{ "notify-keyspace-events": "Ex" }`. */
  readonly config?: Readonly<Record<string, string | number>>;
  readonly setup?: Setup;
}

export interface RedisMachine {
  readonly redis: RedisSettings;
}

/** The `redis-server` or `valkey-server` of this computer, in virtual time: `redis://queue`, if that is the machine's name. */
export function redis(settings: RedisSettings = {}): RedisMachine {
  return { redis: settings };
}

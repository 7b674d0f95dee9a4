/** Reads a Redis or Valkey server's version and settings, and defines which settings the simulator copies. */
import { names, type ServerProfile, type SettingRules, settingsOf } from "../../backends/settings/profile.ts";
import { versionIn } from "../../backends/settings/versions.ts";

/** Runs a Redis command. Resolves with an Error if the server rejects it. */
type Run = (command: readonly string[]) => Promise<unknown>;

export const REDIS_RULES: SettingRules = {
  atStart: names("appendonly appendfsync databases"),
  // The size limits of compact encodings are included because they affect the order in which members are
  // returned.
  afterLoad:
    names(`save auto-aof-* aof-load-truncated aof-use-rdb-preamble no-appendfsync-on-rewrite stop-writes-on-bgsave-error
    maxmemory* lfu-* maxclients timeout notify-keyspace-events lua-time-limit busy-reply-threshold proto-max-bulk-len
    client-query-buffer-limit client-output-buffer-limit active-expire-effort hz *-max-listpack-* *-max-ziplist-* set-max-intset-entries stream-node-max-*`),
  operational:
    names(`port bind* unixsocket* tcp-* tls-* protected-mode enable-* requirepass master* primary* acl* dir *file *filename
    *dirname log* syslog-* slowlog-* latency-* crash-* daemonize supervised always-show-logo *proc-title* repl-* replica-* slave-*
    cluster-* io-threads* *cpulist jemalloc-* active*defrag* lazyfree-* oom-* disable-thp ignore-warnings rdb*`),
};

const pairsOf = (reply: unknown): string[][] =>
  Array.isArray(reply)
    ? reply.flatMap((name, at) => (at % 2 === 0 ? [[String(name), String(reply[at + 1] ?? "")]] : []))
    : [];

/** @param user the user that the service logs in as */
export async function redisProfile(run: Run, user = "default"): Promise<ServerProfile> {
  const info = String(await run(["INFO", "server"]));
  const valkey = /^valkey_version:.*/m.exec(info);
  const config = pairsOf(await run(["CONFIG", "GET", "*"]));
  const acl = await run(["ACL", "GETUSER", user]);
  const { commands = "+@all", keys = "*" } = Object.fromEntries(pairsOf(acl)) as Record<string, string>;
  const rules = commands === "+@all" && /^~?\*$/.test(keys) ? "all" : `${commands} ${keys}`;
  return {
    product: valkey === null ? "Redis" : "Valkey",
    version: versionIn((valkey ?? /^redis_version:.*/m.exec(info))?.[0]),
    settings: settingsOf(REDIS_RULES, config),
    traits: {
      privileges: acl instanceof Error && acl.message.includes("NOPERM") ? "limited by an ACL" : rules,
    },
    isRestricted: config.length === 0,
  };
}

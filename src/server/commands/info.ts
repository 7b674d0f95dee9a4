/** INFO, in the words that clients and monitors read. */
import type { Host } from "../host.ts";
import { isSubscriber } from "../client.ts";
import { type Reply, Verbatim } from "../protocol/reply.ts";
import { type Text, wordOf } from "../text.ts";
import type { PlainCommands } from "./plain-command.ts";
import { REDIS_VERSION } from "../redis-version.ts";

type Fields = Readonly<Record<string, string | number>>;
type Section = (host: Host) => Fields | Promise<Fields>;

function uptimeSeconds({ clock, startedMs }: Host): number {
  return Math.floor((clock.now().monoMs - startedMs) / 1000);
}

/** Keys of the first database, if it has any. To count them is to go through all of them, at every node. */
async function keyspace({ cache }: Host): Promise<Fields> {
  const keys = await cache.countKeys();
  return keys === 0 ? {} : { db0: `keys=${keys},expires=0,avg_ttl=0` };
}

const SECTIONS: Readonly<Record<string, Section>> = {
  server: (host) => ({
    redis_version: REDIS_VERSION,
    redis_mode: "standalone",
    server_name: "phyxius-cache",
    process_id: host.processInfo().id,
    run_id: host.self,
    tcp_port: host.endpoint.port,
    uptime_in_seconds: uptimeSeconds(host),
    uptime_in_days: Math.floor(uptimeSeconds(host) / 86_400),
  }),
  clients: ({ clients, tracking }) => ({
    connected_clients: clients.size,
    blocked_clients: 0,
    tracking_clients: tracking.clients,
    pubsub_clients: [...clients.values()].filter(isSubscriber).length,
  }),
  memory: ({ processInfo, bytesMax }) => ({
    used_memory: processInfo().usedBytes,
    used_memory_rss: processInfo().usedBytes,
    maxmemory: bytesMax,
    maxmemory_policy: bytesMax === 0 ? "noeviction" : "allkeys-lru",
  }),
  persistence: ({ cache, isDurable }) => ({
    loading: cache.getStateSnapshot().catchUp.isDone ? 0 : 1,
    rdb_changes_since_last_save: 0,
    rdb_bgsave_in_progress: 0,
    aof_enabled: isDurable ? 1 : 0,
  }),
  stats({ cache, counts }) {
    const { evictions, expirations } = cache.getStats();
    return {
      total_connections_received: counts.connections,
      total_commands_processed: counts.commands,
      total_net_input_bytes: counts.readBytes,
      total_net_output_bytes: counts.writtenBytes,
      total_error_replies: counts.failures,
      rejected_connections: counts.refusedConnections,
      expired_keys: expirations,
      evicted_keys: evictions,
      keyspace_hits: counts.hits,
      keyspace_misses: counts.misses,
    };
  },
  replication: () => ({ role: "master", connected_slaves: 0, master_repl_offset: 0 }),
  cpu({ processInfo }) {
    const { userCpuSeconds, systemCpuSeconds } = processInfo();
    return { used_cpu_sys: systemCpuSeconds, used_cpu_user: userCpuSeconds };
  },
  cluster({ cache }) {
    const { epoch, members } = cache.members();
    return { cluster_enabled: 0, cache_epoch: epoch, cache_members: members.map(({ id }) => id).join() };
  },
  commandstats({ uses }) {
    const used = [...uses.commands].filter(([, { calls, refusals }]) => calls + refusals > 0);
    return Object.fromEntries(
      used.map(([name, { calls, totalMs, refusals, failures }]) => {
        const micros = Math.round(totalMs * 1000);
        const each = (micros / Math.max(1, calls)).toFixed(2);
        const figures = `calls=${calls},usec=${micros},usec_per_call=${each}`;
        return [
          `cmdstat_${name.toLowerCase()}`,
          `${figures},rejected_calls=${refusals},failed_calls=${failures}`,
        ];
      }),
    );
  },
  errorstats: ({ uses }) =>
    Object.fromEntries([...uses.errors].map(([kind, count]) => [`errorstat_${kind}`, `count=${count}`])),
  keyspace,
};

const ONLY_IF_ASKED: ReadonlySet<string> = new Set(["commandstats"]);

/** With more keys they are counted only for who asks for them, since many clients ask for INFO when they connect. */
const COUNTED_KEYS_MAX = 10_000;

function isAsked(section: string, names: readonly string[], { cache }: Host): boolean {
  if (names.some((name) => name === section || name === "all" || name === "everything")) return true;
  if ((names.length > 0 && !names.includes("default")) || ONLY_IF_ASKED.has(section)) return false;
  return section !== "keyspace" || cache.getStats().cacheSize <= COUNTED_KEYS_MAX;
}

async function describe(host: Host, names: readonly string[]): Promise<Reply> {
  const parts: string[] = [];
  for (const [name, fieldsOf] of Object.entries(SECTIONS)) {
    if (!isAsked(name, names, host)) continue;
    const fields = Object.entries(await fieldsOf(host)).map(([field, value]) => `${field}:${value}\r\n`);
    parts.push(`# ${name[0]?.toUpperCase()}${name.slice(1)}\r\n${fields.join("")}`);
  }
  return new Verbatim("txt", parts.join("\r\n"));
}

export const INFO: PlainCommands = {
  INFO: {
    arity: -1,
    run(host, _client, [, ...names]: readonly Text[]) {
      return describe(
        host,
        names.map((name) => wordOf(name).toLowerCase()),
      );
    },
  },
};

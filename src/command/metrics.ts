/** Figures for Prometheus. */
import { collectDefaultMetrics, Counter, Gauge, Registry } from "prom-client";
import type { Cache } from "../node/cache.ts";
import type { CacheServer } from "../server/server.ts";

export function createMetrics(cache: Cache, server: CacheServer): Registry {
  const registry = new Registry();
  const registers = [registry];
  const prefix = "phyxius_cache_";
  collectDefaultMetrics({ register: registry });

  /** Counted elsewhere. */
  function total(name: string, help: string, count: () => number): void {
    const counter: Counter = new Counter({
      name: `${prefix}${name}_total`,
      help,
      registers,
      collect() {
        counter.reset();
        counter.inc(count());
      },
    });
  }

  function level(name: string, help: string, measure: () => number): void {
    const gauge: Gauge = new Gauge({
      name: prefix + name,
      help,
      registers,
      collect(): void {
        gauge.set(measure());
      },
    });
  }

  total("commands", "Commands received from clients", () => server.counts.commands);
  total("failed_commands", "Commands that were answered with an error", () => server.counts.failures);
  total("connections", "Client connections accepted", () => server.counts.connections);
  total("hits", "Reads that found a value", () => server.counts.hits);
  total("misses", "Reads that found no value", () => server.counts.misses);
  total("writes", "Acknowledged writes; a batch on one key counts once", () => cache.getStats().writes);
  total("failures", "Operations that failed", () => cache.getStats().failures);
  total(
    "refused_writes",
    "Writes that this node rejected because the disk of its write-ahead log was full",
    () => cache.getStats().disk?.refused ?? 0,
  );
  total(
    "disk_errors",
    "Disk operations that failed for another reason than lack of space",
    () => cache.getStats().disk?.failures ?? 0,
  );
  level("disk_writable", "0 while the disk of the write-ahead log is full or failing, otherwise 1", () =>
    cache.getStats().disk?.problem === undefined ? 1 : 0,
  );
  total(
    "discards",
    "Times that this node discarded data, for example a damaged write-ahead log",
    () => cache.getStats().discards ?? 0,
  );
  total(
    "shed_loads",
    "Loads that never ran because of limits.loadsMax",
    () => cache.getStats().loading?.shed ?? 0,
  );
  total("evictions", "Values that were evicted", () => cache.getStats().evictions);
  total("expirations", "Values that expired", () => cache.getStats().expirations);
  total(
    "evicted_clients",
    "Clients that were disconnected because of their unread output",
    () => server.counts.evictedClients,
  );
  level(
    "client_output_bytes",
    "Memory of the output that clients have not read yet",
    () => server.outputBytes,
  );
  level("clients", "Clients that are connected", () => server.clients);
  level(
    "records",
    "Records on this node, including tombstones of deleted keys",
    () => cache.getStats().cacheSize,
  );
  level("members", "Members of the cluster", () => cache.members().members.length);
  level("healthy_nodes", "Peers that this node considers healthy", () => cache.getStats().healthyNodes);

  level(
    "unanswered_requests",
    "Requests to other nodes that wait for an answer",
    () => cache.getStats().unanswered,
  );

  const latency: Gauge = new Gauge({
    name: `${prefix}operation_seconds`,
    help: "Latency of operations since the node started",
    labelNames: ["operation", "quantile"],
    registers,
    collect() {
      for (const [operation, { p50Ms, p99Ms, p999Ms }] of Object.entries(cache.getStats().latencies)) {
        for (const [quantile, ms] of [
          ["0.5", p50Ms],
          ["0.99", p99Ms],
          ["0.999", p999Ms],
        ] as const) {
          latency.set({ operation, quantile }, ms / 1000);
        }
      }
    },
  });
  return registry;
}

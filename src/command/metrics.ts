import { collectDefaultMetrics, Counter, Gauge, type Metric, Registry } from "prom-client";
import type { Cache } from "../node/cache.ts";
import type { CacheServer } from "../server/server.ts";
import type { Certificates } from "./certificates.ts";
import type { DiskWatch } from "../node/lifecycle/disk-watch.ts";

const PREFIX = "phyxius_cache_";

/** Registers metrics whose values are read at each scrape. */
class Metrics {
  readonly registry = new Registry();

  total(name: string, help: string, count: () => number): void {
    const counter: Counter = new Counter({
      name: `${PREFIX}${name}_total`,
      help,
      registers: [this.registry],
      collect() {
        counter.reset();
        counter.inc(count());
      },
    });
  }

  level(name: string, help: string, measure: () => number): void {
    const gauge: Gauge = new Gauge({
      name: PREFIX + name,
      help,
      registers: [this.registry],
      collect(): void {
        gauge.set(measure());
      },
    });
  }
}

/** Creates the metrics that exist while the node is still starting. */
export function createMetrics(isReady: () => boolean, certificates: Certificates | null): Metrics {
  const metrics = new Metrics();
  collectDefaultMetrics({ register: metrics.registry });
  metrics.level("ready", "1 while /readyz returns 200, otherwise 0", () => (isReady() ? 1 : 0));
  if (certificates !== null) {
    const help = "When the node's certificate, or one that it depends on, expires, in Unix time";
    metrics.level("certificate_expiry_timestamp_seconds", help, () => certificates.expiryMs / 1000);
  }
  return metrics;
}

export function addNodeMetrics(
  metrics: Metrics,
  cache: Cache,
  server: CacheServer,
  disk: DiskWatch | null,
): void {
  addServerMetrics(metrics, server);
  addCacheMetrics(metrics, cache, disk);
  addLatencyQuantiles(metrics.registry, cache);
  addLatencyHistogram(metrics.registry, cache);
}

function addServerMetrics(metrics: Metrics, server: CacheServer): void {
  metrics.total("commands", "Commands received from clients", () => server.counts.commands);
  metrics.total("failed_commands", "Commands that were answered with an error", () => server.counts.failures);
  metrics.total("connections", "Client connections accepted", () => server.counts.connections);
  metrics.total("hits", "Reads that found a value", () => server.counts.hits);
  metrics.total("misses", "Reads that found no value", () => server.counts.misses);
  metrics.total(
    "evicted_clients",
    "Clients that were disconnected because of the memory that their input or their unread output took",
    () => server.counts.evictedClients,
  );
  metrics.level(
    "client_output_bytes",
    "Memory of the output that clients have not read yet",
    () => server.outputBytes,
  );
  metrics.level(
    "client_input_bytes",
    "Memory of clients' requests, transactions and subscriptions",
    () => server.inputBytes,
  );
  metrics.total(
    "rejected_connections",
    "Clients that were rejected because of --max-clients",
    () => server.counts.refusedConnections,
  );
  metrics.level("clients", "Clients that are connected", () => server.clients);
}

function addCacheMetrics(metrics: Metrics, cache: Cache, disk: DiskWatch | null): void {
  metrics.total(
    "writes",
    "Acknowledged writes; a batch on one key counts once",
    () => cache.getStats().writes,
  );
  metrics.total("failures", "Operations that failed", () => cache.getStats().failures);
  metrics.total(
    "refused_writes",
    "Writes that this node rejected because the disk of its write-ahead log was full",
    () => cache.getStats().disk?.refused ?? 0,
  );
  metrics.total(
    "disk_errors",
    "Disk operations that failed for another reason than lack of space",
    () => cache.getStats().disk?.failures ?? 0,
  );
  metrics.level(
    "disk_writable",
    "0 while the disk of the write-ahead log is full, failing or hung, otherwise 1",
    () => (cache.getStats().disk?.problem === undefined && (disk?.problem ?? null) === null ? 1 : 0),
  );
  metrics.total(
    "discards",
    "Times that this node discarded data, for example a damaged write-ahead log",
    () => cache.getStats().discards ?? 0,
  );
  metrics.total(
    "shed_loads",
    "Loads that never ran because of limits.loadsMax",
    () => cache.getStats().loading?.shed ?? 0,
  );
  metrics.total("evictions", "Values that were evicted", () => cache.getStats().evictions);
  metrics.total("expirations", "Values that expired", () => cache.getStats().expirations);
  metrics.level(
    "records",
    "Records on this node, including tombstones of deleted keys",
    () => cache.getStats().cacheSize,
  );
  metrics.level("members", "Members of the cluster", () => cache.members().members.length);
  metrics.level(
    "healthy_nodes",
    "Peers that this node considers healthy",
    () => cache.getStats().healthyNodes,
  );
  metrics.level(
    "unanswered_requests",
    "Requests to other nodes that wait for an answer",
    () => cache.getStats().unanswered,
  );
}

function addLatencyQuantiles(registry: Registry, cache: Cache): void {
  const latency: Gauge = new Gauge({
    name: `${PREFIX}operation_seconds`,
    help: "Latency of operations since the node started",
    labelNames: ["operation", "quantile"],
    registers: [registry],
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
}

/**
 * The histogram of prom-client only takes single observations, so this registers the cache's own counts as a
 * custom metric.
 */
function addLatencyHistogram(registry: Registry, cache: Cache): void {
  const name = `${PREFIX}operation_duration_seconds`;
  const description = { name, help: "Latency of operations", type: "histogram", aggregator: "sum" };
  const sample = (suffix: string, labels: object, value: number): object => ({
    metricName: `${name}_${suffix}`,
    labels,
    value,
  });
  const samples = (): object[] =>
    Object.entries(cache.getStats().latencies).flatMap(([operation, { buckets, count, totalMs }]) => [
      ...buckets.map((bucket) => sample("bucket", { operation, le: bucket.upToMs / 1000 }, bucket.count)),
      sample("bucket", { operation, le: "+Inf" }, count),
      sample("sum", { operation }, totalMs / 1000),
      sample("count", { operation }, count),
    ]);
  const metric = { ...description, get: async () => ({ ...description, values: samples() }) };
  registry.registerMetric(metric as unknown as Metric);
}

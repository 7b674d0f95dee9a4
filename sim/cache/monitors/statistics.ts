/** Compares what a node says of itself in figures with what it holds, and with the events that it has emitted. */
import { isDeepStrictEqual } from "node:util";
import {
  type Cache,
  type CacheEvent,
  type CacheRecord,
  edgeOf,
  type HealthThresholds,
  type Policy,
} from "../../../src/index.ts";
import { DEFAULT_HEALTH } from "../../../src/base/observe/node-health.ts";
import type { NodeInfo } from "../../../src/base/state.ts";
import type { Gauge } from "../../engine/contract/accounts.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { memoized } from "../../engine/kernel/collections.ts";
import { countIn } from "../adapter/cache-accounts.ts";
import { nearCopiesOf, settingsOf } from "../adapter/cache-settings.ts";

export interface Figures {
  /** Notified of each event when it is written. Returns what is wrong with it, or null. */
  note(event: CacheEvent, cache: Cache | null): string | null;
  /**
   * One for each figure that is wrong.
   *
   * @param stats those of the cache now
   */
  gauges(cache: Cache, stats: Stats): Gauge[];
}

type Stats = ReturnType<Cache["getStats"]>;
type Kind = keyof Stats["latencies"];

/** What the entries of each kind of operation begin with. Loads are counted apart. */
const KINDS = {
  get: "cache.get",
  set: "cache.set",
  delete: "cache.delete",
  touch: "cache.touch",
  compareAndSet: "cache.compare_and_set",
  update: "cache.update",
} as const satisfies { readonly [Name in Kind]?: string };
const KIND_NAMES = Object.keys(KINDS) as readonly (keyof typeof KINDS)[];

/** A process has a clock that stands still while it works. */
const ROUNDED_MS = 1;

/**
 * @param policy without fixed replicas, it has a view of its own of other nodes
 * @param nowMs the monotonic clock of the machine
 */
export function createFigures(
  plan: Plan,
  { hasFixedOwners }: Pick<Policy, "hasFixedOwners">,
  nowMs: () => number,
): Figures {
  const begunMs = nowMs();
  const health = { ...DEFAULT_HEALTH, ...settingsOf(plan).health };
  const maxima = maximaOf(plan);
  const isOdd = (node: NodeInfo): boolean => hasFixedOwners && !isConsistent(node, health);
  const started = new Map<string, number>();
  const longestMs = new Map<string, number>();
  /** By event type. A newly sliced string would have to be hashed for each operation. */
  const kinds = new Map<string, string>();
  /** It may be counted only after its entry was written. */
  let last: { readonly kind: string; readonly tookMs: number } | null = null;

  function noteDuration(operation: string, type: CacheEvent["type"]): void {
    if (last !== null) longestMs.set(last.kind, Math.max(longestMs.get(last.kind) ?? 0, last.tookMs));
    last = null;
    const edge = edgeOf(type);
    if (edge === "start") started.set(operation, nowMs());
    const sinceMs = edge === "end" ? started.get(operation) : undefined;
    if (sinceMs === undefined) return;
    started.delete(operation);
    const kind = memoized(kinds, type, () => type.slice(0, type.lastIndexOf(".")));
    last = { kind, tookMs: nowMs() - sinceMs };
  }

  /** A call with a key in a namespace waits for others before the operation begins, so it may have taken longer than reported. */
  function isPossible({ latencies }: Stats, kind: keyof typeof KINDS): boolean {
    const { p50Ms = 0, p90Ms = 0, p99Ms = 0, p999Ms = 0, maxMs = 0 } = latencies[kind] ?? {};
    const isInOrder = p50Ms >= 0 && p90Ms >= p50Ms && p99Ms >= p90Ms && p999Ms >= p99Ms && maxMs >= p999Ms;
    const leastMs = (longestMs.get(KINDS[kind]) ?? 0) - ROUNDED_MS;
    return isInOrder && maxMs >= leastMs && maxMs <= nowMs() - begunMs + ROUNDED_MS;
  }

  return {
    note(event, cache) {
      if (event.operation !== null) noteDuration(event.operation, event.type);
      // All nodes of one release have a version of messages in common.
      if (event.type === "cache.node.incompatible" && plan.releases === undefined)
        return `it does not understand ${event.nodeId}: ${event.error}`;
      if (event.type !== "cache.stats.snapshot" || cache === null) return null;
      const stats: Readonly<Record<string, unknown>> = { ...cache.getStats() };
      const wrong = Object.entries(event.stats).find(
        ([name, reported]) => !isDeepStrictEqual(reported, stats[name]),
      );
      return wrong === undefined
        ? null
        : `its audit log has ${JSON.stringify(wrong)}, and its statistics ${JSON.stringify(stats[wrong[0]])}`;
    },
    gauges(cache, stats) {
      const { records, nodes } = cache.getStateSnapshot();
      const hits = stats.hits + (stats.near?.hits ?? 0);
      const gauges: Gauge[] = [];
      function compare(name: string, reported: number, real: number): void {
        const level = Math.abs(reported - real);
        if (!(level < 1e-6))
          gauges.push({ name: `too many or too few, as it told of ${name}`, level, max: 0 });
      }
      compare("records held", stats.cacheSize, records.size);
      compare("other nodes", stats.nodeCount, nodes.size);
      compare("healthy nodes", stats.healthyNodes, countIn(nodes, isHealthy));
      compare("other nodes that cannot be as it says", countIn(nodes, isOdd), 0);
      compare("failures", stats.failures, stats.getErrors + stats.writeErrors);
      compare(
        "hits in a hundred reads",
        100 * stats.hitRate,
        (100 * hits) / Math.max(1, hits + stats.misses),
      );
      for (const { what, level, max } of cache.getUsage()) {
        if (what === "records") compare("records in use", level, records.size);
        if (what === "values") compare("values in use", level, countIn(records, hasValue));
        const planned = maxima[what] ?? max;
        if (planned !== max) compare(`the limit of "${what}"`, max, planned);
      }
      for (const kind of KIND_NAMES) {
        if (!isPossible(stats, kind)) compare(`durations of "${kind}" that cannot be`, 1, 0);
      }
      return gauges;
    },
  };
}

/** What a node says of another one follows from how often that has answered, or has not, in a row. */
function isConsistent(
  node: NodeInfo,
  { suspectedAfter, unhealthyAfter, degradedAfter }: HealthThresholds,
): boolean {
  const { consecutiveErrors: errors, consecutiveAnswers: answers, status } = node;
  const wasSeen = node.lastSeenMs !== null;
  return (
    node.isSuspected === errors >= suspectedAfter &&
    (status === "unhealthy") === errors >= unhealthyAfter &&
    (status !== "healthy" || errors < degradedAfter) &&
    (errors === 0 || (answers === 0 && node.lastError !== null)) &&
    (node.lastError === null) === (node.lastErrorMs === null) &&
    wasSeen === (node.avgLatencyMs !== undefined) &&
    (wasSeen || answers === 0)
  );
}

const isHealthy = ({ status }: NodeInfo): boolean => status === "healthy";
const hasValue = ({ value }: CacheRecord): boolean => value !== null;

/** The limits that the plan sets, by what they limit. */
function maximaOf(plan: Plan): Readonly<Record<string, number | undefined>> {
  const { limits, eviction } = settingsOf(plan);
  // A cache with a planted defect may have others than the usual ones.
  const { recordsMax, stubsMax, bytesMax, hintsMax } = { ...limits };
  const both = recordsMax === undefined || stubsMax === undefined ? undefined : recordsMax + stubsMax;
  return {
    records: eviction === "lru" ? both : recordsMax,
    values: recordsMax,
    bytes: bytesMax,
    hints: hintsMax,
    nearCopies: nearCopiesOf(plan).recordsMax,
  };
}

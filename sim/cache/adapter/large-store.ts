/**
 * Detects work that grows with the store. Virtual time does not advance during computation, so a step that
 * would block a real process for seconds causes no delay here. Instead, a run can start with many keys, and
 * limit what a node touches and hashes in one event.
 */
import { prefixOf } from "../../../src/base/key-names.ts";
import type { CacheOptions, Disk, Policy, PolicyKit } from "../../../src/index.ts";
import { API_NAMESPACE } from "../workload/api/api-call.ts";
import type { Contents } from "./cache-node.ts";
import type { Incarnation } from "./incarnation.ts";
import { isMeterPaused, unmetered } from "./work-meter.ts";
import { tapReceived } from "./tapped-network.ts";

/** One in this many preloaded keys expires, all at the same moment in the middle of the fault phase. */
const EXPIRING_EVERY = 3;
const YEAR_MS = 31_536_000_000;

interface LargeStore {
  readonly options: CacheOptions;
  readonly contents: Contents;
  readonly metered: (disk: Disk) => Disk;
}

/**
 * Adds preloading and work metering, if the plan sets `keysAtStart`, `recordsPerEvent` or `bytesPerEvent`.
 */
export function withLargeStore(
  { machine, plan }: Incarnation,
  options: CacheOptions,
  contents: Contents,
): LargeStore {
  const { keysAtStart = 0, recordsPerEvent = Infinity, bytesPerEvent = Infinity } = plan.thresholds ?? {};
  if (keysAtStart === 0 && recordsPerEvent === Infinity && bytesPerEvent === Infinity)
    return { options, contents, metered: (disk) => disk };
  const work = { atUs: 0, records: 0, peak: 0, bytes: 0, peakBytes: 0 };

  function onWork(records: number, bytes = 0): void {
    if (isMeterPaused()) return;
    const atUs = machine.trueUs();
    work.records = records + (atUs === work.atUs ? work.records : 0);
    work.bytes = bytes + (atUs === work.atUs ? work.bytes : 0);
    work.atUs = atUs;
    work.peakBytes = Math.max(work.peakBytes, work.bytes);
    work.peak = Math.max(work.peak, work.records);
  }

  function beginEvent(): void {
    work.records = work.bytes = 0;
  }

  const policy = options.policy as Policy;
  const create = unmetered((kit: PolicyKit) => {
    // With a write-ahead log, the preloaded keys are stored only after a sync. Reset the work counters then,
    // to exclude preloading.
    fill(kit, keysAtStart, plan.phases.healMs / 2, () => {
      work.records = work.peak = work.bytes = work.peakBytes = 0;
    });
    return policy.create(kit);
  });
  const isFilled = keysAtStart > 0 && machine.incarnation === 1;
  const gauges = unmetered(contents.gauges);
  return {
    options: {
      ...options,
      // Meter each frame as a separate event, even if several arrive at the same instant.
      transport: options.transport && tapReceived(options.transport, beginEvent),
      hooks: options.hooks && { ...options.hooks, onWork },
      ...(isFilled && { start: "new", policy: { ...policy, create } }),
    },
    metered: (disk) => partByPart(disk, beginEvent),
    contents: {
      ...contents,
      replicas: unmetered(contents.replicas),
      leftovers: unmetered(contents.leftovers),
      gauges: (cache) => [
        ...gauges(cache),
        { name: "records touched in one event", level: work.peak, max: recordsPerEvent },
        { name: "bytes hashed in one event", level: work.peakBytes, max: bytesPerEvent },
      ],
    },
  };
}

/**
 * Meters each chunk of a log read or rewrite as a separate event. A real disk yields between chunks, but the
 * simulated one may not.
 */
function partByPart(disk: Disk, onPart: () => void): Disk {
  const compact = disk.compact?.bind(disk);
  return {
    ...disk,
    read: (...range) => disk.read(...range).finally(onPart),
    replace: (parts) => disk.replace(announced(parts, onPart)),
    ...(compact && { compact: (parts) => compact(announced(parts, onPart)) }),
  };
}

function* announced(parts: Iterable<Uint8Array>, onPart: () => void): Generator<Uint8Array> {
  for (const part of parts) {
    yield part;
    onPart();
  }
}

/** Preloads the node's share of `count` keys, as if a former member had written them. */
function fill({ keep, membership, ttl }: PolicyKit, count: number, ttlMs: number, onKept: () => void): void {
  const prefix = prefixOf(`${API_NAMESPACE}stored`, "");
  for (let number = 1; number <= count; number++) {
    const key = `${prefix}${number}`;
    if (!membership.mayHold(key)) continue;
    const version = { counter: 1, node: "founder", incarnation: 1 };
    const expireAtMs = ttl.nowMs() + (number % EXPIRING_EVERY === 0 ? ttlMs : YEAR_MS);
    keep({ key, version, value: `${number}`, expireAtMs, operation: number }, onKept);
  }
}

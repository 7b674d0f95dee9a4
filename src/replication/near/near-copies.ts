/**
 * Local copies of values that other nodes own, which can be read without any message.
 *
 * A copy may be served while both of these hold:
 * - It has not expired. A replica reports the remaining TTL, which is counted on the monotonic clock from when the request was
 *   sent, so clocks need not agree.
 * - Enough replicas back it. Each must have confirmed, in response to a request sent within the last `staleMsMax`, that this node
 *   has received all its invalidations.
 *
 * So no copy is served more than `staleMsMax` after a newer write was acknowledged. At least one backing replica held that write,
 * and either sent an invalidation or never backed the older version. Its responses to later requests count the invalidation, so
 * this node has received it or notices the gap. Responses to earlier requests have expired. (Leases: Gray and Cheriton, SOSP
 * 1989.)
 *
 * A write on this node, as coordinator or replica, drops the copy at once. All copies are dropped when the wall clock jumps ahead
 * of the monotonic clock, which may stop while the machine sleeps.
 */
import { type Clock, inBackground, ms, type TimerHandle } from "@phyxius/clock";
import { type Hooks, sizeOf } from "../../base/hooks.ts";
import type { Placement } from "../membership/placement.ts";
import { RecencyMap } from "../../storage/store/recency-map.ts";
import type { Values } from "../../storage/store/serializer.ts";
import type { PendingCall, Rpc } from "../../wire/transport/rpc.ts";
import type { Hit } from "../../base/results.ts";
import type { Store } from "../../storage/store/store.ts";
import type { TtlClock } from "../../storage/ttl/ttl-clock.ts";
import { WallWatch } from "../../storage/ttl/wall-watch.ts";
import { compareVersions, type Version } from "../../base/version.ts";
import type { InvalidateMessage, ReplyMessage } from "../../base/messages.ts";
import type { ReplicaChannel } from "./channel.ts";
import { hitOf, type NearCopy, Watch } from "./watch.ts";
import { heapBytesOf } from "../../base/records/record-bytes.ts";
import { COPIES_HEAP_BYTES } from "../../storage/store/heap-room.ts";

export interface NearCopies {
  /** Returns the copy's value if it may be served now. O(replicas). */
  read<T>(key: string): Hit<T> | undefined;
  /** Returns the copy's version, and until when it may be served if it is not invalidated. */
  peek(key: string): { readonly version: Version; readonly untilMs: number } | undefined;
  /** Offers a value that was just read, and asks its replicas to back a copy of it. */
  offer(key: string, json: string, version: Version, versionName: string | null, staleMs: number): void;
  /** Drops the key's copy, even a pending one. Called when this node writes the key. */
  drop(key: string): void;
  /** Drops all copies. Called when the membership changes, since their replicas may no longer see writes. */
  dropAll(): void;
  /** Drops the key's copy if it is older than a version that this node has seen or stored. */
  noteNewer(key: string, version: Version): void;
  onInvalidate(from: string, message: InvalidateMessage): void;
  report(): NearReport;
  stop(): void;
}

/** Statistics of a node's near copies. Their hits count towards the hit rate, but not `hits`, since they are not operations. */
export interface NearReport {
  readonly copies: number;
  readonly hits: number;
}

export interface NearCopiesParts {
  readonly self: string;
  readonly clock: Clock;
  readonly ttl: TtlClock;
  readonly values: Values;
  readonly rpc: Rpc;
  readonly placement: Placement;
  readonly store: Store;
  /** Whether this node has caught up on the key, and so knows every write of it that it has acknowledged. */
  readonly mayVote: (key: string) => boolean;
  readonly recordsMax: number;
  readonly staleMsMax: number;
  /** How many replicas hold a write when it is acknowledged. */
  readonly acknowledgedBy: number;
  /** @param onLost called whenever the replica's backing becomes invalid */
  readonly createChannel: (onLost: () => void) => ReplicaChannel;
  readonly hooks: Pick<Hooks, "sizes" | "holds">;
}

/** A machine sleep longer than this is detected. */
const SLEEP_MS_MAX = 10;

/** The memory overhead of a copy, in addition to that of a record. */
const COPY_BYTES = 400;

/** Estimates a copy's heap size. A shared hit holds the value a second time. */
function bytesOfCopy(key: string, { json, shared }: NearCopy): number {
  return COPY_BYTES + heapBytesOf({ key, value: json }) * (shared === null ? 1 : 2);
}

export function createNearCopies(options: NearCopiesParts): NearCopies {
  const { self, clock, ttl, values, rpc, placement, store, mayVote, recordsMax, staleMsMax } = options;
  const needed = placement.replication - options.acknowledgedBy + 1;
  const copies = new RecencyMap<NearCopy>();
  const channels = new Map<string, ReplicaChannel>();
  const watches = new Map<string, Watch>();
  options.hooks.holds?.("near copies in the making", () => watches.size);
  options.hooks.holds?.("near copies out of order", () => copies.misplaced());
  const wall = new WallWatch(clock, SLEEP_MS_MAX);
  let hits = 0;
  let copyBytes = 0;
  let watchBytes = 0;
  /**
   * For each slot, the cached time until which its copy may be served. It is recomputed once it has passed. This array and
   * `sharedHits` are dense, because they are all that most reads touch.
   */
  let servedUntilMs = new Float64Array(sizeOf(options.hooks, "nearSlots"));
  const sharedHits: (Hit<unknown> | null)[] = [];
  let renewing: TimerHandle | null = null;
  let renewal: number | null = null;

  /** Returns the monotonic time. If the machine has slept, first drops all copies and leases. */
  function awakeMs(): number {
    const now = clock.now();
    if (wall.step(now) > 0) {
      dropAll();
      if (renewal !== null) rpc.forget(renewal);
      renewal = null;
      for (const channel of channels.values()) channel.lose();
    }
    return now.monoMs;
  }

  function dropAll(): void {
    for (const key of watches.keys()) endWatch(key);
    for (let key = copies.oldest(); key !== undefined; key = copies.oldest()) remove(key);
  }

  function channelTo(replica: string): ReplicaChannel {
    let channel = channels.get(replica);
    if (channel === undefined) {
      channel = options.createChannel(() => servedUntilMs.fill(0));
      channels.set(replica, channel);
    }
    return channel;
  }

  function remove(key: string): void {
    const slot = copies.slotOf(key);
    if (slot === undefined) return;
    copyBytes -= bytesOfCopy(key, copies.at(slot) as NearCopy);
    sharedHits[slot] = null;
    copies.delete(key);
  }

  function drop(key: string): void {
    remove(key);
    endWatch(key);
  }

  function endWatch(key: string): void {
    const watch = watches.get(key);
    if (watch === undefined) return;
    rpc.forget(watch.request);
    watches.delete(key);
    watchBytes -= bytesOfCopy(key, watch.copy);
  }

  /** Returns when a copy expires or stops being backed by enough replicas, whichever is earlier. */
  function findServedUntil({ deadlineMs, backing, isReplicaHere }: NearCopy): number {
    const ends = isReplicaHere ? [Number.POSITIVE_INFINITY] : [];
    for (const { channel, epoch } of backing) if (channel.epoch === epoch) ends.push(channel.validUntilMs);
    const backedUntilMs = ends.sort((a, b) => b - a)[needed - 1] ?? 0;
    return Math.min(deadlineMs, backedUntilMs);
  }

  function startRenewing(): void {
    renewing ??= inBackground(clock).interval(ms(Math.max(1, Math.floor(staleMsMax / 3))), renew);
  }

  function stopRenewing(): void {
    renewing?.cancel();
    renewing = null;
  }

  /** Renews the leases by requesting every replica's invalidation count. Abandons the previous round if it is still open. */
  function renew(): void {
    const monoMs = awakeMs();
    for (const [key, { sentMs }] of watches) if (monoMs - sentMs >= staleMsMax) endWatch(key);
    if (renewal !== null) rpc.forget(renewal);
    renewal = null;
    if (copies.size === 0) {
      if (watches.size === 0) stopRenewing();
      return;
    }
    renewal = rpc.nextRequest();
    const validUntilMs = monoMs + staleMsMax;
    const call: PendingCall = {
      onReply(from, reply) {
        awakeMs();
        if (reply.type !== "renew-reply" || renewal !== reply.request) return;
        const { incarnation, channel, sequence } = reply;
        channels.get(from)?.answered({ incarnation, channel, sequence }, validUntilMs);
      },
      onReset: (peer) => channels.get(peer)?.lose(),
    };
    rpc.expect(renewal, call);
    const frame = rpc.encode({ type: "renew", incarnation: rpc.incarnation, request: renewal });
    for (const replica of channels.keys()) rpc.send(replica, frame);
  }

  function install(key: string, copy: NearCopy): void {
    remove(key);
    copyBytes += bytesOfCopy(key, copy);
    const slot = copies.set(key, copy);
    if (slot >= servedUntilMs.length) {
      const longer = new Float64Array(2 * servedUntilMs.length);
      longer.set(servedUntilMs);
      servedUntilMs = longer;
    }
    servedUntilMs[slot] = 0;
    sharedHits[slot] = copy.shared;
    while (copies.size > recordsMax || (copyBytes > COPIES_HEAP_BYTES && copies.size > 0))
      remove(copies.oldest() as string);
    startRenewing();
  }

  return {
    dropAll,

    read<T>(key: string): Hit<T> | undefined {
      if (copies.size === 0) return undefined;
      const monoMs = awakeMs();
      const slot = copies.useSlot(key);
      if (slot === undefined) return undefined;
      if (monoMs >= (servedUntilMs[slot] ?? 0)) {
        const untilMs = findServedUntil(copies.at(slot) as NearCopy);
        servedUntilMs[slot] = untilMs;
        if (monoMs >= untilMs) {
          remove(key);
          return undefined;
        }
      }
      hits++;
      return (sharedHits[slot] as Hit<T> | null) ?? hitOf<T>(copies.at(slot) as NearCopy, values);
    },

    peek(key) {
      const copy = copies.peek(key);
      if (copy === undefined) return undefined;
      // A read trusts the cached time and recomputes it only afterwards, so the later of the two applies.
      const knownMs = servedUntilMs[copies.slotOf(key) as number] ?? 0;
      return { version: copy.version, untilMs: Math.max(knownMs, findServedUntil(copy)) };
    },

    offer(key, json, version, versionName, staleMs) {
      const monoMs = awakeMs();
      // Give up an old watch, which some replicas never responded to.
      if (monoMs - (watches.get(key)?.sentMs ?? monoMs) >= staleMsMax) endWatch(key);
      const known = copies.peek(key) ?? watches.get(key);
      if (known !== undefined && compareVersions(known.version, version) >= 0) return;
      // Drop the older copy now, because a replica backs only one version and reads must not go back in time.
      drop(key);
      const { nodes: replicas, groups } = placement.quorumsOf(key);
      // Make no copies during a membership change, when write quorums differ.
      if (groups.length > 1) return;
      const others = replicas.filter((replica) => replica !== self);
      const isReplicaHere = others.length < replicas.length && mayVote(key);
      const held = isReplicaHere ? store.get(key) : undefined;
      if (held !== undefined && compareVersions(held.version, version) > 0) return;
      const watch = new Watch({
        request: rpc.nextRequest(),
        sentMs: monoMs,
        json,
        values,
        version,
        versionName,
        staleMs,
        needed,
        isReplicaHere,
        staleMsMax,
        channelTo,
        onBacked: (copy) => install(key, copy),
        onShorter() {
          const slot = copies.slotOf(key);
          if (slot !== undefined) servedUntilMs[slot] = 0;
        },
      });
      if (held !== undefined && compareVersions(held.version, version) === 0) {
        watch.noteRemaining(ttl.remainingMs(held));
      }
      watches.set(key, watch);
      watchBytes += bytesOfCopy(key, watch.copy);
      while (watches.size > recordsMax || (watchBytes > COPIES_HEAP_BYTES && watches.size > 1))
        endWatch(watches.keys().next().value as string);
      rpc.expect(watch.request, {
        onReply(from: string, reply: ReplyMessage) {
          awakeMs();
          if (watches.get(key) !== watch) return;
          if (reply.type !== "watch-reply" || !others.includes(from)) return;
          watch.take(from, reply);
          if (watch.replies === others.length) endWatch(key);
        },
        onReset: (peer) => channels.get(peer)?.lose(),
      });
      const { incarnation } = rpc;
      const frame = rpc.encode({ type: "watch", incarnation, request: watch.request, key, version });
      for (const replica of others) rpc.send(replica, frame);
      watch.settle();
      if (others.length === 0) endWatch(key);
      // The renewal timer also cleans up this watch if it never gets a response.
      else startRenewing();
    },

    drop,

    noteNewer(key, version) {
      const known = copies.peek(key) ?? watches.get(key);
      if (known !== undefined && compareVersions(version, known.version) > 0) drop(key);
    },

    onInvalidate(from, { incarnation, holder, channel, sequence, key }) {
      if (holder !== rpc.incarnation) return;
      channels.get(from)?.noteInvalidation({ incarnation, channel, sequence });
      drop(key);
    },

    report: () => ({ copies: copies.size, hits }),

    stop() {
      stopRenewing();
      copies.clear();
    },
  };
}

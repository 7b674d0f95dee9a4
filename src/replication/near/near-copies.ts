/**
 * Local copies of values that other nodes own, for reading without asking anybody.
 *
 * A copy may be served while
 * - its time is not over: the replica says how long that is from now, and it counts from the *sending* of the question,
 *   by the monotonic clock, so clocks need not agree; and
 * - enough of its replicas back it: each has said, within the last `staleMsMax` (again counted from the sending), that
 *   it has sent so many invalidations, which is how many have come.
 *
 * Why no copy is served more than `staleMsMax` after a write that replaced it was acknowledged: enough are so many that
 * one of them, o, is among those that held the write by then. When o took it, it sent an invalidation, or had never
 * agreed to back the older version. Whatever o answered to a question that was sent later counts that invalidation, so
 * either it has come, or it is noticed as missing; and an answer to a question sent before has no more effect.
 * (Leases: Gray and Cheriton, SOSP 1989.)
 *
 * What this node itself writes or takes over as a replica drops the copy at once.
 *
 * The monotonic clock may stand still while the machine sleeps. So when the wall has moved forward against it, nothing
 * that was known before counts any more.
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
  /** What the copy says, if it may be served now. O(replicas). */
  read<T>(key: string): Hit<T> | undefined;
  /** The copy, and until when it may be served if nothing is lost. */
  peek(key: string): { readonly version: Version; readonly untilMs: number } | undefined;
  /** A value that was read just now: asks its replicas to back a copy of it. */
  offer(key: string, json: string, version: Version, versionName: string | null, staleMs: number): void;
  /** The key is being written here, or was: neither a copy nor one in the making outlives that. */
  drop(key: string): void;
  /** The replicas of keys have changed: who backs the copies is not asked any more. */
  dropAll(): void;
  /** This node has met the version, or holds it as a replica: no older copy is served from now on. */
  noteNewer(key: string, version: Version): void;
  onInvalidate(from: string, message: InvalidateMessage): void;
  report(): NearReport;
  stop(): void;
}

/** What the near copies of a node come to. Their hits are in the hit rate, and not in `hits`: they are no operations. */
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
  /** Whether this node knows all that it may have confirmed of the key. */
  readonly mayVote: (key: string) => boolean;
  readonly recordsMax: number;
  readonly staleMsMax: number;
  /** How many replicas hold a write when it is acknowledged. */
  readonly acknowledgedBy: number;
  /** @param onLost called whenever the word of the replica is lost */
  readonly createChannel: (onLost: () => void) => ReplicaChannel;
  readonly hooks: Pick<Hooks, "sizes" | "holds">;
}

/** Longer sleeps are noticed. */
const SLEEP_MS_MAX = 10;

/** The objects of a copy, besides what a record has. */
const COPY_BYTES = 400;

/** An estimate. A shared hit has the value once more. */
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
   * By slot of the copy, close together, since this is all that most reads look at: until when it may be served if
   * nothing is lost, found when it is first asked for and again when it is over; and what a read gives, if that is the
   * same for all.
   */
  let servedUntilMs = new Float64Array(sizeOf(options.hooks, "nearSlots"));
  const sharedHits: (Hit<unknown> | null)[] = [];
  let renewing: TimerHandle | null = null;
  let renewal: number | null = null;

  /** The monotonic time, once everything from before a sleep is forgotten. */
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

  /** Until when a copy may be served if nothing is lost: to its end, and as long as enough replicas back it. */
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

  /** Asks all replicas anew how much they have sent. A round that was not answered by the next one is given up. */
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
      // A read looks again when what it knows is over.
      const knownMs = servedUntilMs[copies.slotOf(key) as number] ?? 0;
      return { version: copy.version, untilMs: Math.max(knownMs, findServedUntil(copy)) };
    },

    offer(key, json, version, versionName, staleMs) {
      const monoMs = awakeMs();
      // Some of its replicas were silent then.
      if (monoMs - (watches.get(key)?.sentMs ?? monoMs) >= staleMsMax) endWatch(key);
      const known = copies.peek(key) ?? watches.get(key);
      if (known !== undefined && compareVersions(known.version, version) >= 0) return;
      // A replica backs one version only, and what was newer once must not be older again.
      drop(key);
      const { nodes: replicas, groups } = placement.quorumsOf(key);
      // While members change, who holds a write is another question; soon it is the usual one again.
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
      // It may get no answer, and no copy may ever come of it. Then it must be given up all the same.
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

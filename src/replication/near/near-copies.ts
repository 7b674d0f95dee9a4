/**
 * Local copies of values that other nodes own, which can be read without any message.
 *
 * A copy may be served while both of these hold:
 * - It has not expired. A replica reports the remaining TTL, which is counted on the monotonic clock from
 *   when the request was sent, so clocks need not agree.
 * - Enough replicas back it. Each must have confirmed, in response to a request sent within the last
 *   `staleMsMax`, that this node has received all its invalidations.
 *
 * So no copy is served more than `staleMsMax` after a newer write was acknowledged. At least one backing
 * replica held that write, and either sent an invalidation or never backed the older version. Its responses
 * to later requests count the invalidation, so this node has received it or notices the gap. Responses to
 * earlier requests have expired. (Leases: Gray and Cheriton, SOSP 1989.)
 *
 * A write on this node, as coordinator or replica, drops the copy at once. All copies are dropped when the
 * wall clock jumps ahead of the monotonic clock, which may stop while the machine sleeps.
 */
import { type Hooks, sizeOf } from "../../base/hooks.ts";
import { RecencyMap } from "../../storage/store/recency-map.ts";
import type { Values } from "../../storage/store/serializer.ts";
import type { PendingCall } from "../../wire/transport/rpc.ts";
import type { Hit } from "../../base/results.ts";
import { WallWatch } from "../../storage/ttl/wall-watch.ts";
import { compareVersions, type Version } from "../../base/version.ts";
import type { InvalidateMessage } from "../../base/messages.ts";
import type { ReplicaChannel } from "./channel.ts";
import { hitOf, type NearCopy, Watch } from "./watch.ts";
import { heapBytesOf } from "../../base/records/record-bytes.ts";
import { COPIES_HEAP_BYTES } from "../../storage/store/heap-budget.ts";
import type { PolicyKit } from "../policy-kit.ts";
import { createTicker, type Ticker } from "../ticker.ts";

/**
 * Statistics of a node's near copies (locally cached values). Reads served from them count towards the node's
 * hit rate, but not towards its general `hits` counter, since they start no operation.
 */
export interface NearReport {
  readonly copies: number;
  readonly hits: number;
}

export interface NearCopiesParts extends Pick<
  PolicyKit,
  "self" | "clock" | "ttl" | "rpc" | "placement" | "store"
> {
  readonly values: Values;
  /** Whether this node has caught up on the key, and so knows every write of it that it has acknowledged. */
  readonly mayVote: (key: string) => boolean;
  readonly recordsMax: number;
  readonly staleMsMax: number;
  /** How many replicas hold a write when it is acknowledged. */
  readonly acknowledgedBy: number;
  readonly createChannel: (onLost: () => void) => ReplicaChannel;
  readonly hooks: Pick<Hooks, "sizes" | "holds">;
}

/** A suspension of the machine is detected if it lasts longer than this. */
const SLEEP_MS_MAX = 10;

/** The memory overhead of a copy, in addition to that of a record. */
const COPY_BYTES = 400;

/**
 * Estimates a copy's heap size. If its reads share one decoded result, that holds the value a second time.
 */
function bytesOfCopy(key: string, { json, shared }: NearCopy): number {
  return COPY_BYTES + heapBytesOf({ key, value: json }) * (shared === null ? 1 : 2);
}

export function createNearCopies(options: NearCopiesParts): NearCopies {
  return new NearCopies(options);
}

export class NearCopies {
  private readonly options: NearCopiesParts;
  private readonly needed: number;
  private readonly copies = new RecencyMap<NearCopy>();
  private readonly channels = new Map<string, ReplicaChannel>();
  private readonly watches = new Map<string, Watch>();
  private readonly wall: WallWatch;
  private hits = 0;
  private copyBytes = 0;
  private watchBytes = 0;
  /**
   * For each copy, by slot index, the cached time until which it may be served. The time is recomputed once
   * it has passed. This and `sharedHits` are compact arrays, because most reads access nothing else. Slots
   * start at 1.
   */
  private servedUntilMs: Float64Array;
  private readonly sharedHits: (Hit<unknown> | null)[] = [null];
  private readonly renewing: Ticker;
  private renewal: number | null = null;

  constructor(options: NearCopiesParts) {
    const { placement, clock } = options;
    this.options = options;
    this.needed = placement.replication - options.acknowledgedBy + 1;
    options.hooks.holds?.("near copies in the making", () => this.watches.size);
    options.hooks.holds?.("near copies out of order", () => this.copies.misplaced());
    this.renewing = createTicker(clock, Math.max(1, Math.floor(options.staleMsMax / 3)), () => this.renew());
    this.wall = new WallWatch(clock, SLEEP_MS_MAX);
    this.servedUntilMs = new Float64Array(sizeOf(options.hooks, "nearSlots"));
  }

  /** Returns the copy's value if it may be served now. O(replicas). */
  read<T>(key: string): Hit<T> | undefined {
    if (this.copies.size === 0) return undefined;
    const monoMs = this.awakeMs();
    const slot = this.copies.useSlot(key);
    if (slot === undefined) return undefined;
    if (monoMs >= (this.servedUntilMs[slot] ?? 0)) {
      const untilMs = this.findServedUntil(this.copies.at(slot) as NearCopy);
      this.servedUntilMs[slot] = untilMs;
      if (monoMs >= untilMs) {
        this.remove(key);
        return undefined;
      }
    }
    this.hits++;
    return (
      (this.sharedHits[slot] as Hit<T> | null) ??
      hitOf<T>(this.copies.at(slot) as NearCopy, this.options.values)
    );
  }

  /** Returns the copy's version, and until when it may be served if it is not invalidated. */
  peek(key: string): { readonly version: Version; readonly untilMs: number } | undefined {
    const copy = this.copies.peek(key);
    if (copy === undefined) return undefined;
    // Reads use the cached time limit until it has passed, so report the later of the cached limit and the
    // recomputed one.
    const knownMs = this.servedUntilMs[this.copies.slotOf(key) as number] ?? 0;
    return { version: copy.version, untilMs: Math.max(knownMs, this.findServedUntil(copy)) };
  }

  /**
   * Offers a value that was just read as a near copy, and asks its replicas to send an invalidation when it
   * changes.
   */
  offer(key: string, json: string, version: Version, versionName: string | null, staleMs: number): void {
    const { staleMsMax, placement, self, mayVote, store, rpc, values, ttl } = this.options;
    const monoMs = this.awakeMs();
    // Give up a pending near copy that some replicas have not confirmed within `staleMsMax`.
    if (monoMs - (this.watches.get(key)?.sentMs ?? monoMs) >= staleMsMax) this.endWatch(key);
    const known = this.copies.peek(key) ?? this.watches.get(key);
    if (known !== undefined && compareVersions(known.version, version) >= 0) return;
    // Drop the older copy now, because a replica tracks only one version per peer, and reads must not go back
    // in time.
    this.drop(key);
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
      needed: this.needed,
      isReplicaHere,
      staleMsMax,
      channelTo: (replica) => this.channelTo(replica),
      onBacked: (copy) => this.install(key, copy),
      onShorter: () => {
        const slot = this.copies.slotOf(key);
        if (slot !== undefined) this.servedUntilMs[slot] = 0;
      },
    });
    if (held !== undefined && compareVersions(held.version, version) === 0) {
      watch.noteRemaining(ttl.remainingMs(held));
    }
    this.startWatch(key, watch, others);
  }

  /** Drops the key's copy if it is older than a version that this node has seen or stored. */
  noteNewer(key: string, version: Version): void {
    const known = this.copies.peek(key) ?? this.watches.get(key);
    if (known !== undefined && compareVersions(version, known.version) > 0) this.drop(key);
  }

  onInvalidate(from: string, { incarnation, holder, channel, sequence, key }: InvalidateMessage): void {
    if (holder !== this.options.rpc.incarnation) return;
    this.channels.get(from)?.noteInvalidation({ incarnation, channel, sequence });
    this.drop(key);
  }

  report(): NearReport {
    return { copies: this.copies.size, hits: this.hits };
  }

  stop(): void {
    this.renewing.stop();
    this.copies.clear();
  }

  /** Drops all copies. Called when the membership changes, since their replicas may no longer see writes. */
  dropAll(): void {
    for (const key of this.watches.keys()) this.endWatch(key);
    for (let key = this.copies.oldest(); key !== undefined; key = this.copies.oldest()) this.remove(key);
  }

  /** Drops the key's copy, even a pending one. Called when this node writes the key. */
  drop(key: string): void {
    this.remove(key);
    this.endWatch(key);
  }

  /** Asks the other replicas to confirm the pending copy, and to send an invalidation when it changes. */
  private startWatch(key: string, watch: Watch, others: readonly string[]): void {
    const { rpc, recordsMax } = this.options;
    this.watches.set(key, watch);
    this.watchBytes += bytesOfCopy(key, watch.copy);
    while (this.watches.size > recordsMax || (this.watchBytes > COPIES_HEAP_BYTES && this.watches.size > 1))
      this.endWatch(this.watches.keys().next().value as string);
    rpc.expect(watch.request, {
      onReply: (from, reply) => {
        this.awakeMs();
        if (this.watches.get(key) !== watch) return;
        if (reply.type !== "watch-reply" || !others.includes(from)) return;
        watch.take(from, reply);
        if (watch.replies === others.length) this.endWatch(key);
      },
      onReset: (peer) => this.channels.get(peer)?.lose(),
    });
    const { incarnation } = rpc;
    const { request, version } = watch;
    const frame = rpc.encode({ type: "watch", incarnation, request, key, version });
    for (const replica of others) rpc.send(replica, frame);
    watch.settle();
    if (others.length === 0) this.endWatch(key);
    // The renewal timer also cleans up this watch if it never gets a response.
    else this.renewing.start();
  }

  /** Returns the monotonic time. If the machine has slept, first drops all copies and leases. */
  private awakeMs(): number {
    const now = this.options.clock.now();
    if (this.wall.step(now) > 0) {
      this.dropAll();
      if (this.renewal !== null) this.options.rpc.forget(this.renewal);
      this.renewal = null;
      for (const channel of this.channels.values()) channel.lose();
    }
    return now.monoMs;
  }

  private channelTo(replica: string): ReplicaChannel {
    let channel = this.channels.get(replica);
    if (channel === undefined) {
      channel = this.options.createChannel(() => this.servedUntilMs.fill(0));
      this.channels.set(replica, channel);
    }
    return channel;
  }

  private remove(key: string): void {
    const slot = this.copies.slotOf(key);
    if (slot === undefined) return;
    this.copyBytes -= bytesOfCopy(key, this.copies.at(slot) as NearCopy);
    this.sharedHits[slot] = null;
    this.copies.delete(key);
  }

  private endWatch(key: string): void {
    const watch = this.watches.get(key);
    if (watch === undefined) return;
    this.options.rpc.forget(watch.request);
    this.watches.delete(key);
    this.watchBytes -= bytesOfCopy(key, watch.copy);
  }

  /**
   * Returns when a locally cached copy expires or when too few of its replicas' leases remain valid,
   * whichever is earlier.
   */
  private findServedUntil({ deadlineMs, backing, isReplicaHere }: NearCopy): number {
    const ends = isReplicaHere ? [Number.POSITIVE_INFINITY] : [];
    for (const { channel, epoch } of backing) if (channel.epoch === epoch) ends.push(channel.validUntilMs);
    const backedUntilMs = ends.sort((a, b) => b - a)[this.needed - 1] ?? 0;
    return Math.min(deadlineMs, backedUntilMs);
  }

  /**
   * Renews the leases by requesting every replica's invalidation count. Abandons the previous round if it is
   * still open.
   * @returns false if no copy is left, not even a pending one
   */
  private renew(): boolean {
    const { staleMsMax, rpc } = this.options;
    const monoMs = this.awakeMs();
    for (const [key, { sentMs }] of this.watches) if (monoMs - sentMs >= staleMsMax) this.endWatch(key);
    if (this.renewal !== null) rpc.forget(this.renewal);
    this.renewal = null;
    if (this.copies.size === 0) return this.watches.size > 0;
    this.renewal = rpc.nextRequest();
    const validUntilMs = monoMs + staleMsMax;
    const call: PendingCall = {
      onReply: (from, reply) => {
        this.awakeMs();
        if (reply.type !== "renew-reply" || this.renewal !== reply.request) return;
        const { incarnation, channel, sequence } = reply;
        this.channels.get(from)?.answered({ incarnation, channel, sequence }, validUntilMs);
      },
      onReset: (peer) => this.channels.get(peer)?.lose(),
    };
    rpc.expect(this.renewal, call);
    const frame = rpc.encode({ type: "renew", incarnation: rpc.incarnation, request: this.renewal });
    for (const replica of this.channels.keys()) rpc.send(replica, frame);
    return true;
  }

  private install(key: string, copy: NearCopy): void {
    this.remove(key);
    this.copyBytes += bytesOfCopy(key, copy);
    const slot = this.copies.set(key, copy);
    if (slot >= this.servedUntilMs.length) {
      const longer = new Float64Array(2 * this.servedUntilMs.length);
      longer.set(this.servedUntilMs);
      this.servedUntilMs = longer;
    }
    this.servedUntilMs[slot] = 0;
    this.sharedHits[slot] = copy.shared;
    while (
      this.copies.size > this.options.recordsMax ||
      (this.copyBytes > COPIES_HEAP_BYTES && this.copies.size > 0)
    )
      this.remove(this.copies.oldest() as string);
    this.renewing.start();
  }
}

/**
 * The replica's side of near copies: tracks which peers to notify when a key changes.
 *
 * Each watching peer has a channel with numbered invalidations, so it notices any that it misses. A channel
 * gets a new id if it was discarded or either node has restarted. So messages and state can be lost at any
 * time without causing stale reads.
 */
import { type Hooks, sizeOf } from "../../base/hooks.ts";
import type { CacheRecord } from "../../base/record.ts";
import type { Rpc } from "../../wire/transport/rpc.ts";
import type { Store } from "../../storage/store/store.ts";
import { compareVersions, type Version } from "../../base/version.ts";
import type { RenewReply, RenewRequest, WatchReply, WatchRequest } from "../../base/messages.ts";
import { COPIES_HEAP_BYTES } from "../../storage/store/heap-budget.ts";
import type { PolicyKit } from "../policy-kit.ts";

export interface Watches {
  answerWatch(from: string, request: WatchRequest): WatchReply | null;
  answerRenew(from: string, request: RenewRequest): RenewReply;
  /** Called when a record is stored. Notifies the peers that watch an older version of it. O(channels). */
  noteHeld(record: CacheRecord): void;
  /**
   * Stops tracking which peers hold copies of the key, to free capacity. Call it when those copies no longer
   * depend on this node. O(channels).
   * @param upTo stop tracking only copies up to this version, since a peer may hold a newer version that this
   * replica has not received
   */
  forget(key: string, upTo?: Version): void;
  /**
   * Stops tracking the copies of all peers. Each peer then gets a new channel id, notices the change, and
   * drops its copies.
   */
  forgetAll(): void;
}

export interface WatchesOptions extends Pick<
  PolicyKit,
  "clock" | "ttl" | "incarnation" | "incarnations" | "catchUp"
> {
  readonly rpc: () => Rpc;
  readonly store: () => Store;
  /** The limit on keys that one peer may watch. Beyond it, a new watch evicts the oldest. */
  readonly watchesMax: number;
  readonly hooks?: Pick<Hooks, "holds" | "sizes" | "witness">;
}

/** The limit on watches across all peers, at about 256 bytes each. */
const WATCHES_MAX = COPIES_HEAP_BYTES / 256;

interface Channel {
  /** The channel's id, which is unique within this incarnation of the replica. */
  readonly id: number;
  readonly holder: number;
  sequence: number;
  /** By key, the version that the peer has a copy of. */
  readonly watched: Map<string, Version>;
  /** When the peer last sent a request, on the monotonic clock. */
  heardMs: number;
}

export function createWatches(options: WatchesOptions): Watches {
  const { clock, ttl, incarnation, incarnations, catchUp, watchesMax } = options;
  const channels = new Map<string, Channel>();
  /** A peer that has been silent for longer than this is no longer notified. */
  const silenceMsMax = sizeOf(options.hooks ?? {}, "watcherSilenceMs");
  let lastId = 0;
  options.hooks?.holds?.("near copies of others that were replaced", () =>
    countReplaced(channels, options.store()),
  );

  options.hooks?.witness?.meet({
    watchOf(peer, key) {
      const channel = channels.get(peer);
      if (channel === undefined) return null;
      const { id, sequence, watched } = channel;
      return { life: options.rpc().incarnation, channel: id, sequence, isWatched: watched.has(key) };
    },
  });

  function channelOf(peer: string, holder: number): Channel {
    const { monoMs } = clock.now();
    let channel = channels.get(peer);
    if (channel === undefined || channel.holder !== holder) {
      channel = { id: ++lastId, holder, sequence: 0, watched: new Map(), heardMs: monoMs };
      channels.set(peer, channel);
    }
    channel.heardMs = monoMs;
    return channel;
  }

  function headOf({ request, incarnation: requester }: WatchRequest | RenewRequest) {
    return { incarnation, request, requester, known: incarnations.restarted };
  }

  /**
   * Sends an invalidation. The peer drops its copy when it receives this message or notices that it is
   * missing.
   */
  function invalidate(peer: string, channel: Channel, key: string): void {
    channel.watched.delete(key);
    channel.sequence++;
    const rpc = options.rpc();
    const { id, holder, sequence } = channel;
    const request = rpc.nextRequest();
    const frame = { type: "invalidate", incarnation, request, key, channel: id, holder, sequence } as const;
    rpc.send(peer, rpc.encode(frame));
  }

  return {
    answerWatch(from, request) {
      const { key, version } = request;
      // Do not reply while this node is still catching up on the key, because it may lack a write that it
      // acknowledged before it restarted.
      if (!catchUp.mayVote(key)) return null;
      const record = options.store().get(key);
      const order = record === undefined ? -1 : compareVersions(record.version, version);
      const channel = channelOf(from, request.incarnation);
      const { watched } = channel;
      const isWatched = order <= 0;
      if (isWatched) {
        watched.delete(key);
        // Peers drop copies without telling the replica, so the oldest watch is the least likely to be in
        // use.
        const [oldest] =
          watched.size >= Math.min(watchesMax, WATCHES_MAX / channels.size) ? watched.keys() : [];
        if (oldest !== undefined) invalidate(from, channel, oldest);
        watched.set(key, version);
      }
      const remainingMs = order === 0 && record !== undefined ? ttl.remainingMs(record) : null;
      const { id, sequence } = channel;
      return { type: "watch-reply", ...headOf(request), channel: id, sequence, isWatched, remainingMs };
    },
    answerRenew(from, request) {
      const { id, sequence } = channelOf(from, request.incarnation);
      return { type: "renew-reply", ...headOf(request), channel: id, sequence };
    },
    forgetAll: () => channels.clear(),

    forget(key, upTo) {
      for (const { watched } of channels.values()) {
        const version = watched.get(key);
        if (version !== undefined && compareVersions(version, upTo ?? version) <= 0) watched.delete(key);
      }
    },
    noteHeld({ key, version }) {
      for (const [peer, channel] of channels) {
        const watched = channel.watched.get(key);
        if (watched === undefined || compareVersions(version, watched) <= 0) continue;
        if (clock.now().monoMs - channel.heardMs > silenceMsMax) {
          channels.delete(peer);
          continue;
        }
        invalidate(peer, channel, key);
      }
    },
  };
}

/** Counts the watches of versions that the store has replaced without sending an invalidation. */
function countReplaced(channels: ReadonlyMap<string, Channel>, store: Store): number {
  let count = 0;
  for (const { watched } of channels.values()) {
    for (const [key, version] of watched) {
      const held = store.get(key);
      if (held !== undefined && compareVersions(held.version, version) > 0) count++;
    }
  }
  return count;
}

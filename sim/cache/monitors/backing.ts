/**
 * Tracks which replicas have agreed to invalidate a node's near copies, by reading the node's messages. An
 * agreement is valid until the node can detect that it has missed a notification.
 */
import { type Message, messageTypeOf, withoutStamp } from "../../../src/index.ts";
import type { NetworkPort } from "../../engine/world/machines/machine-env.ts";
import { memoized } from "../../engine/kernel/collections.ts";
import { tracedFrames } from "../adapter/cache-frames.ts";
import { tryOr } from "../../engine/kernel/try-or.ts";
import type { ChannelState } from "../../../src/replication/near/channel.ts";
import { tapReceived, tapSent } from "../adapter/tapped-network.ts";

const TYPES: ReadonlySet<string | null> = new Set<Message["type"]>([
  "watch",
  "watch-reply",
  "renew",
  "renew-reply",
  "invalidate",
]);

export interface Backing {
  listenTo(network: NetworkPort): NetworkPort;
  /**
   * Returns the replicas that have promised to invalidate the key's near copy, each with its position in its
   * notification stream.
   */
  reliedOn(key: string): ReadonlyMap<string, ChannelState>;
  /**
   * For each replica that has agreed to invalidate the key's near copy, when the node sent the last request
   * whose response showed that the agreement still held. A lease counts from then.
   */
  confirmedMs(key: string): number[];
}

interface Replica {
  latest: ChannelState;
  /** The positions of the notifications that the node has received. */
  readonly heard: Set<string>;
  /** Each position that a response has reported, with the time at which the last such request was sent. */
  readonly reported: Map<string, { readonly position: ChannelState; readonly sentMs: number }>;
}

/**
 * The replicas that promised to invalidate a node's local copy of one key. Each maps to the position that its
 * stream of invalidations had reached when it made the promise.
 */
type Agreements = Map<string, ChannelState>;

export function createBacking(monoMs: () => number): Backing {
  const replicas = new Map<string, Replica>();
  const latestByKey = new Map<string, Agreements>();
  const byRequest = new Map<number, { agreements: Agreements; sentMs: number }>();

  function noteSent(message: Message): void {
    if (message.type !== "watch" && message.type !== "renew") return;
    const { agreements } = memoized(byRequest, message.request, () => ({
      agreements: new Map(),
      sentMs: monoMs(),
    }));
    if (message.type === "watch") latestByKey.set(message.key, agreements);
  }

  function noteArrived(from: string, message: Message): void {
    if (message.type !== "watch-reply" && message.type !== "renew-reply" && message.type !== "invalidate")
      return;
    const { agreements, sentMs = -Infinity } = byRequest.get(message.request) ?? {};
    // Ignore a response to an unknown request, which an earlier incarnation of this node may have sent.
    if (agreements === undefined && message.type !== "invalidate") return;
    const position = {
      incarnation: message.incarnation,
      channel: message.channel,
      sequence: message.sequence,
    };
    const replica = memoized(replicas, from, () => ({
      latest: position,
      heard: new Set<string>(),
      reported: new Map(),
    }));
    if (isLater(position, replica.latest)) replica.latest = position;
    if (message.type === "invalidate") replica.heard.add(nameOf(position));
    else if (sentMs > (replica.reported.get(nameOf(position))?.sentMs ?? -Infinity))
      replica.reported.set(nameOf(position), { position, sentMs });
    if (message.type === "watch-reply" && message.isWatched && agreements?.has(from) === false) {
      agreements.set(from, position);
    }
  }

  /**
   * Whether the node has received every notification that the replica has sent since it agreed, up to the
   * latest.
   */
  function hasReceivedAll(
    { heard, latest }: Pick<Replica, "heard" | "latest">,
    since: ChannelState,
  ): boolean {
    if (!isLater(latest, since)) return true;
    if (latest.incarnation !== since.incarnation || latest.channel !== since.channel) return false;
    for (let sequence = since.sequence + 1; sequence <= latest.sequence; sequence++) {
      if (!heard.has(nameOf({ ...latest, sequence }))) return false;
    }
    return true;
  }

  return {
    listenTo(network) {
      const sending = tapSent(network, (_to, frame) => read(frame, noteSent));
      return tapReceived(sending, (from, frame) => read(frame, (message) => noteArrived(from, message)));
    },
    reliedOn(key) {
      const positions = new Map<string, ChannelState>();
      for (const [name, since] of latestByKey.get(key) ?? []) {
        const replica = replicas.get(name);
        if (replica !== undefined && hasReceivedAll(replica, since)) positions.set(name, replica.latest);
      }
      return positions;
    },
    confirmedMs: (key) =>
      Array.from(latestByKey.get(key) ?? [], ([name, since]) => {
        const { heard, reported } = replicas.get(name) as Replica;
        return [...reported.values()]
          .filter(({ position }) => hasReceivedAll({ heard, latest: position }, since))
          .reduce((last, { sentMs }) => Math.max(last, sentMs), -Infinity);
      }),
  };
}

function read(frame: Uint8Array, take: (message: Message) => void): void {
  if (!TYPES.has(messageTypeOf(frame))) return;
  // Ignore a frame that cannot be decoded, since it was corrupted in transit.
  const message = tryOr(() => tracedFrames.decode(withoutStamp(frame)), null);
  if (message !== null) take(message);
}

function isLater(a: ChannelState, b: ChannelState): boolean {
  return (a.incarnation - b.incarnation || a.channel - b.channel || a.sequence - b.sequence) > 0;
}

function nameOf({ incarnation, channel, sequence }: ChannelState): string {
  return `${incarnation} ${channel} ${sequence}`;
}

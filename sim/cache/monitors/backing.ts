/**
 * What replicas have agreed to, as the messages of a node with near copies show it. The node may serve a copy only while enough replicas
 * have lately confirmed that nothing was replaced of which it has not heard.
 */
import { type Message, messageTypeOf, withoutStamp } from "../../../src/index.ts";
import type { Version } from "../../../src/base/version.ts";
import type { MachineEnv, NetworkPort } from "../../engine/world/machines/machine-env.ts";
import { tracedFrames } from "../adapter/cache-frames.ts";

const TYPES: ReadonlySet<string | null> = new Set<Message["type"]>([
  "watch",
  "watch-reply",
  "renew",
  "renew-reply",
  "invalidate",
]);

export interface BackingLimits {
  readonly replication: number;
  /** How many replicas hold a write that is confirmed. */
  readonly holders: number;
  readonly staleMsMax: number;
}

export interface Backing {
  /** The network of the node, which this hears. */
  listenTo(network: NetworkPort): NetworkPort;
  /** Until when the node may serve its copy of the key, by its monotonic clock. Infinity if nobody else needs to agree. */
  untilMs(key: string): number;
  /** The replicas whose word still counts for the copy, and the position of each. */
  reliedOn(key: string): ReadonlyMap<string, Position>;
}

/** How many notifications a replica has sent, by its own count. */
export interface Position {
  /** The incarnation of the replica, and the number of the channel in it. */
  readonly life: number;
  readonly channel: number;
  readonly sequence: number;
}

interface Replica {
  /** When it was asked a question that it has answered, the latest. */
  askedMs: number;
  latest: Position | null;
  /**
   * The same without answers that the node may not have waited for any more. On a network that changes the order of messages, such an
   * answer may come before an earlier notification.
   */
  latestHeard: Position | null;
  /** Which of its notifications have arrived. */
  readonly heard: Set<string>;
}

/** The last time that replicas of a key were asked to back a copy. */
interface Watch {
  readonly request: number;
  readonly atMs: number;
  readonly asked: Set<string>;
  /** Those that agreed, and the position of each at that time. */
  readonly backed: Map<string, Position>;
}

/** @param onWatch called when the node asks a replica to back a copy */
export function createBacking(
  { clock }: MachineEnv,
  limits: BackingLimits,
  onWatch: (key: string, version: Version) => void,
): Backing {
  const { replication, holders, staleMsMax } = limits;
  const needed = replication - holders + 1;
  /** The node gives up a round of questions when the next one begins. */
  const roundMs = Math.floor(staleMsMax / 3);
  const replicas = new Map<string, Replica>();
  const watches = new Map<string, Watch>();
  /** By the number of a request. */
  const watched = new Map<number, Watch>();
  const renewedMs = new Map<number, number>();

  function noteSent(to: string, message: Message): void {
    const { monoMs } = clock.now();
    if (message.type === "renew" && !renewedMs.has(message.request)) renewedMs.set(message.request, monoMs);
    if (message.type !== "watch") return;
    const { request, key } = message;
    onWatch(key, message.version);
    const watch = watched.get(request) ?? { request, atMs: monoMs, asked: new Set(), backed: new Map() };
    watch.asked.add(to);
    watched.set(request, watch);
    watches.set(key, watch);
  }

  function notePosition(from: string, position: Position, askedMs: number, isHeard: boolean): Replica {
    const replica = replicas.get(from) ?? { askedMs, latest: null, latestHeard: null, heard: new Set() };
    replicas.set(from, replica);
    replica.askedMs = Math.max(replica.askedMs, askedMs);
    replica.latest = laterOf(position, replica.latest);
    if (isHeard) replica.latestHeard = laterOf(position, replica.latestHeard);
    return replica;
  }

  function noteArrived(from: string, message: Message): void {
    if (message.type !== "watch-reply" && message.type !== "renew-reply" && message.type !== "invalidate")
      return;
    const position = { life: message.incarnation, channel: message.channel, sequence: message.sequence };
    if (message.type === "invalidate") {
      notePosition(from, position, Number.NEGATIVE_INFINITY, true).heard.add(nameOf(position));
      return;
    }
    const watch = message.type === "watch-reply" ? watched.get(message.request) : undefined;
    const askedMs = watch?.atMs ?? renewedMs.get(message.request);
    // Perhaps a former incarnation has asked.
    if (askedMs === undefined) return;
    notePosition(from, position, askedMs, watch === undefined && clock.now().monoMs - askedMs < roundMs);
    if (message.type === "watch-reply" && message.isWatched && watch?.backed.has(from) === false) {
      watch.backed.set(from, position);
    }
  }

  /** Whether the node has received every notification that the replica has sent since it agreed, up to the latest. */
  function hasHeardAll(heard: ReadonlySet<string>, since: Position, latest: Position | null): boolean {
    if (latest === null || !isLater(latest, since)) return true;
    if (latest.life !== since.life || latest.channel !== since.channel) return false;
    for (let sequence = since.sequence + 1; sequence <= latest.sequence; sequence++) {
      if (!heard.has(nameOf({ ...latest, sequence }))) return false;
    }
    return true;
  }

  return {
    listenTo: (network) => ({
      ...network,
      send(to, frame) {
        read(frame, (message) => noteSent(to, message));
        network.send(to, frame);
      },
      onFrame: (receive) =>
        network.onFrame((from, frame) => {
          read(frame, (message) => noteArrived(from, message));
          receive(from, frame);
        }),
    }),
    reliedOn(key) {
      const positions = new Map<string, Position>();
      for (const [name, since] of watches.get(key)?.backed ?? []) {
        const replica = replicas.get(name);
        if (replica?.latest && hasHeardAll(replica.heard, since, replica.latest))
          positions.set(name, replica.latest);
      }
      return positions;
    },
    untilMs(key) {
      const watch = watches.get(key);
      // The only replica asks nobody when it makes a copy.
      if (watch === undefined || replication === 1) return Number.POSITIVE_INFINITY;
      const ends = [...watch.backed].flatMap(([name, since]) => {
        const replica = replicas.get(name);
        const isBacked = replica !== undefined && hasHeardAll(replica.heard, since, replica.latestHeard);
        return isBacked ? [replica.askedMs + staleMsMax] : [];
      });
      if (watch.asked.size < replication) ends.push(Number.POSITIVE_INFINITY);
      return ends.sort((a, b) => b - a)[needed - 1] ?? 0;
    },
  };
}

function read(frame: Uint8Array, take: (message: Message) => void): void {
  if (!TYPES.has(messageTypeOf(frame))) return;
  let message: Message;
  try {
    message = tracedFrames.decode(withoutStamp(frame));
  } catch {
    // It was damaged on the way.
    return;
  }
  take(message);
}

function isLater(a: Position, b: Position): boolean {
  return a.life - b.life > 0 || (a.life === b.life && (a.channel - b.channel || a.sequence - b.sequence) > 0);
}

function laterOf(position: Position, latest: Position | null): Position {
  return latest === null || isLater(position, latest) ? position : latest;
}

function nameOf({ life, channel, sequence }: Position): string {
  return `${life} ${channel} ${sequence}`;
}

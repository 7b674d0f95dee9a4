/**
 * What owners have agreed to, as the messages of a node with near copies show it. The node may serve a copy only while enough owners
 * have told it lately that nothing was replaced of which it has not heard.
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
  /** How many owners hold a write that is confirmed. */
  readonly holders: number;
  readonly staleMsMax: number;
}

export interface Backing {
  /** The network of the node, which this hears. */
  listenTo(network: NetworkPort): NetworkPort;
  /** Until when the node may serve its copy of the key, by its monotonic clock. Infinity if nobody else needs to agree. */
  untilMs(key: string): number;
  /** The owners whose word still counts for the copy, and how much each has told. */
  reliedOn(key: string): ReadonlyMap<string, Told>;
}

/** How much an owner has told, by its own count. */
export interface Told {
  /** The incarnation of the owner, and the number of the channel in it. */
  readonly life: number;
  readonly channel: number;
  readonly sequence: number;
}

interface Owner {
  /** When it was asked a question that it has answered, the latest. */
  askedMs: number;
  latest: Told | null;
  /**
   * The same without answers that the node may not have waited for any more. On a network that changes the order of messages, such an
   * answer may come before what was told earlier.
   */
  latestHeard: Told | null;
  /** What has arrived of the things that it tells without being asked. */
  readonly heard: Set<string>;
}

/** The last time that owners of a key were asked to back a copy. */
interface Watch {
  readonly request: number;
  readonly atMs: number;
  readonly asked: Set<string>;
  /** Those that agreed, and how much each had told by then. */
  readonly backed: Map<string, Told>;
}

/** @param onWatch told when the node asks an owner to back a copy */
export function createBacking(
  { clock }: MachineEnv,
  limits: BackingLimits,
  onWatch: (key: string, version: Version) => void,
): Backing {
  const { replication, holders, staleMsMax } = limits;
  const needed = replication - holders + 1;
  /** The node gives up a round of questions when the next one begins. */
  const roundMs = Math.floor(staleMsMax / 3);
  const owners = new Map<string, Owner>();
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

  function noteTold(from: string, told: Told, askedMs: number, isHeard: boolean): Owner {
    const owner = owners.get(from) ?? { askedMs, latest: null, latestHeard: null, heard: new Set() };
    owners.set(from, owner);
    owner.askedMs = Math.max(owner.askedMs, askedMs);
    owner.latest = laterOf(told, owner.latest);
    if (isHeard) owner.latestHeard = laterOf(told, owner.latestHeard);
    return owner;
  }

  function noteArrived(from: string, message: Message): void {
    if (message.type !== "watch-reply" && message.type !== "renew-reply" && message.type !== "invalidate")
      return;
    const told = { life: message.incarnation, channel: message.channel, sequence: message.sequence };
    if (message.type === "invalidate") {
      noteTold(from, told, Number.NEGATIVE_INFINITY, true).heard.add(nameOf(told));
      return;
    }
    const watch = message.type === "watch-reply" ? watched.get(message.request) : undefined;
    const askedMs = watch?.atMs ?? renewedMs.get(message.request);
    // Perhaps a former incarnation has asked.
    if (askedMs === undefined) return;
    noteTold(from, told, askedMs, watch === undefined && clock.now().monoMs - askedMs < roundMs);
    if (message.type === "watch-reply" && message.isWatched && watch?.backed.has(from) === false) {
      watch.backed.set(from, told);
    }
  }

  /** Whether the node has heard of everything that the owner has told since it agreed, up to the latest. */
  function hasHeardAll(heard: ReadonlySet<string>, since: Told, latest: Told | null): boolean {
    if (latest === null || !isLater(latest, since)) return true;
    if (latest.life !== since.life || latest.channel !== since.channel) return false;
    for (let sequence = since.sequence + 1; sequence <= latest.sequence; sequence++) {
      if (!heard.has(nameOf({ ...latest, sequence }))) return false;
    }
    return true;
  }

  return {
    listenTo(network) {
      return {
        self: network.self,
        peers: network.peers,
        send(to, frame) {
          read(frame, (message) => noteSent(to, message));
          network.send(to, frame);
        },
        onFrame: (receive) =>
          network.onFrame((from, frame) => {
            read(frame, (message) => noteArrived(from, message));
            receive(from, frame);
          }),
        onReset: (told) => network.onReset(told),
      };
    },
    reliedOn(key) {
      const told = new Map<string, Told>();
      for (const [name, since] of watches.get(key)?.backed ?? []) {
        const owner = owners.get(name);
        if (owner?.latest && hasHeardAll(owner.heard, since, owner.latest)) told.set(name, owner.latest);
      }
      return told;
    },
    untilMs(key) {
      const watch = watches.get(key);
      // The only owner asks nobody when it makes a copy.
      if (watch === undefined || replication === 1) return Number.POSITIVE_INFINITY;
      const ends = [...watch.backed].flatMap(([name, since]) => {
        const owner = owners.get(name);
        const isBacked = owner !== undefined && hasHeardAll(owner.heard, since, owner.latestHeard);
        return isBacked ? [owner.askedMs + staleMsMax] : [];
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

function isLater(a: Told, b: Told): boolean {
  return a.life - b.life > 0 || (a.life === b.life && (a.channel - b.channel || a.sequence - b.sequence) > 0);
}

function laterOf(told: Told, latest: Told | null): Told {
  return latest === null || isLater(told, latest) ? told : latest;
}

function nameOf({ life, channel, sequence }: Told): string {
  return `${life} ${channel} ${sequence}`;
}

/**
 * CLIENT TRACKING: notifies clients when values that they have cached change anywhere in the cluster.
 *
 * The guarantee is that a client that obeys its invalidations never keeps a replaced value forever, despite node and network
 * failures. If this node may have missed a change, it tells its clients to discard everything (`near/following.ts` decides when).
 * A client whose own node fails notices that through its connection.
 */
import { type Clock, ms } from "@phyxius/clock";
import type { Cache } from "../../node/cache.ts";
import type { KeyChange } from "../../operations/follow-changes.ts";
import { type Client, isSubscriber, type Tracker } from "../client.ts";
import { databaseOf } from "../databases.ts";
import { Push } from "../protocol/reply.ts";
import { bytesOf, clientKeyOf, type Text } from "../text.ts";
import { createReadKeys, type ReadKeys } from "./read-keys.ts";

export interface Tracking {
  /** Turns tracking on for the client. Resolves once this node receives the changes of all nodes. */
  begin(client: Client, tracker: Tracker): Promise<void>;
  end(client: Client): void;
  readonly keys: ReadKeys<Client>;
  /** Sends the client an invalidation for the key, after its pending replies. */
  giveUp(client: Client, key: string): void;
  /** Records that the client has changed the key, or may have changed it if `isCertain` is false. */
  noteOwn(client: Client, database: number, key: string, isCertain: boolean): void;
  /** Called when the client's command ends. In broadcast mode, this sends the invalidations for all keys that it changed. */
  endCommand(client: Client): void;
  /** Called when the client has flushed a database. Tracking clients on all nodes are told to discard everything. */
  noteFlush(client: Client): void;
  readonly clients: number;
  stop(): void;
}

const CHANNEL = "__redis__:invalidate";
const FLUSHED = "flushed";
/** Changes are collected for this long, so that one invalidation message can carry many keys. */
const TOGETHER_MS = 5;
/** The most keys that are invalidated by name before a notice that everything has changed. */
const RECENT_KEYS_MAX = 1024;

/** Encodes a text with one character per byte, so that `startsWith` compares byte prefixes. */
export function beginningOf(text: Text): string {
  return bytesOf(text).toString("latin1");
}

/** Whether the change is the client's own write. An expiry or eviction carries the id of the write too, but must still be reported. */
function isOwn({ tracker }: Client, { operation, hasValue }: KeyChange): boolean {
  const hadValue = tracker?.own.get(operation);
  if (hadValue === undefined) return false;
  if (hasValue) tracker?.own.set(operation, true);
  return hasValue || !hadValue;
}

export function createTracking(
  cache: Pick<Cache, "followChanges" | "ask" | "onAsk" | "members" | "self">,
  clock: Clock,
  clients: ReadonlyMap<number, Client>,
): Tracking {
  const keys = createReadKeys<Client>(clock, {
    notify: (client, key) => invalidate(client, [clientKeyOf(key)]),
    ignores: isOwn,
  });
  const trackers = new Set<Client>();
  /** The tracking clients in broadcast mode (BCAST). */
  const listeners = new Set<Client>();
  /** The keys that the running command of each broadcast client has changed. */
  const written = new Map<Client, Text[]>();
  let following: Promise<() => void> | null = null;
  /** The changes not yet sent to the broadcast clients. */
  let changed: KeyChange[] = [];
  /** The clients that will soon be told to discard everything, each with whether to do so even if it has no tracked keys. */
  const flushed = new Map<Client, boolean>();

  function invalidate(client: Client, keys: readonly Text[] | null): void {
    const { tracker, writer } = client;
    if (tracker === null) return;
    const { redirect } = tracker;
    const target = redirect === 0 ? client : clients.get(redirect);
    if (target === undefined || (target !== client && target.hasEnded)) {
      tracker.isBroken = true;
      if (writer.protocol === 3) client.pushAfterReplies(new Push(["tracking-redir-broken", redirect]));
    } else if (target.writer.protocol === 3) target.pushAfterReplies(new Push(["invalidate", keys]));
    else if (target !== client && isSubscriber(target)) target.push(new Push(["message", CHANNEL, keys]));
  }

  function invalidateAll(client: Client, isCertain: boolean): void {
    const hadRead = keys.dropAll(client);
    if (isCertain || hadRead || listeners.has(client)) invalidate(client, null);
  }

  /** @param isCertain if false, only clients that may have cached something are notified */
  function invalidateEverybody(isCertain: boolean): void {
    const isWaiting = flushed.size > 0;
    for (const client of trackers) flushed.set(client, isCertain || flushed.get(client) === true);
    if (isWaiting || flushed.size === 0) return;
    // Delay the notice so that repeated ones are merged: FLUSHALL causes one for each database.
    void clock.sleep(ms(TOGETHER_MS)).then(() => {
      if ([...listeners].every((client) => flushed.has(client))) changed = [];
      for (const [client, wasCertain] of flushed) {
        // On this notice, node-redis does not discard a reply that it is still processing, and would then keep that value
        // for ever. It does discard the reply if the key is named first.
        const recent = keys.lastRead(client, RECENT_KEYS_MAX);
        if (recent.length > 0) invalidate(client, recent.map(clientKeyOf));
        invalidateAll(client, wasCertain);
      }
      flushed.clear();
    });
  }

  function invalidateChanged(): void {
    const reported = changed.map((change) => {
      const text = clientKeyOf(change.key);
      return { ...change, text, beginning: beginningOf(text) };
    });
    changed = [];
    reported.sort((a, b) => (a.beginning < b.beginning ? -1 : 1));
    for (const client of listeners) {
      const { prefixes } = client.tracker ?? {};
      for (const prefix of prefixes ?? []) {
        const ofPrefix = reported.filter(
          (change) => change.beginning.startsWith(prefix) && !isOwn(client, change),
        );
        const texts = [...new Map(ofPrefix.map(({ beginning, text }) => [beginning, text])).values()];
        if (texts.length > 0) invalidate(client, texts);
      }
    }
  }

  function onChange(change: KeyChange | null): void {
    if (change === null) {
      invalidateEverybody(false);
      return;
    }
    const database = databaseOf(change.namespace);
    if (database === null) return;
    keys.change(database, change.key, change);
    if (listeners.size === 0) return;
    changed.push(change);
    if (changed.length === 1) void clock.sleep(ms(TOGETHER_MS)).then(invalidateChanged);
  }

  const endFlushed = cache.onAsk(FLUSHED, () => {
    invalidateEverybody(true);
    return null;
  });

  function end(client: Client): void {
    keys.dropAll(client);
    client.tracker = null;
    listeners.delete(client);
    flushed.delete(client);
    written.delete(client);
    if (!trackers.delete(client) || trackers.size > 0) return;
    void following?.then((stop) => stop()).catch(() => {});
    following = null;
  }

  return {
    keys,
    async begin(client, tracker) {
      trackers.add(client);
      following ??= cache.followChanges(onChange);
      await following;
      // The client may have disconnected while we waited.
      if (!trackers.has(client)) return;
      client.tracker = tracker;
      if (tracker.prefixes !== null) listeners.add(client);
    },
    end,
    giveUp: (client, key) => invalidate(client, [clientKeyOf(key)]),
    noteOwn(client, database, key, isCertain) {
      const { tracker } = client;
      if (tracker === null) return;
      const text = clientKeyOf(key);
      const wantsIt = !(isCertain && tracker.isDeafToItself);
      if (tracker.prefixes === null) {
        if (keys.drop(client, database, key) && wantsIt) invalidate(client, [text]);
      } else if (wantsIt) {
        const texts = written.get(client) ?? [];
        written.set(client, texts);
        texts.push(text);
      }
    },
    endCommand(client) {
      const texts = written.get(client);
      if (texts === undefined) return;
      written.delete(client);
      for (const prefix of client.tracker?.prefixes ?? []) {
        const ofPrefix = texts.filter((text) => beginningOf(text).startsWith(prefix));
        if (ofPrefix.length > 0) invalidate(client, ofPrefix);
      }
    },
    noteFlush(client) {
      // Notify this client immediately, so that its next read cannot use a value cached before the flush.
      invalidateAll(client, false);
      invalidateEverybody(true);
      for (const { id } of cache.members().members) {
        // Errors are ignored, because a node that misses this request still learns of the deleted keys.
        if (id !== cache.self) void cache.ask(id, FLUSHED, null).catch(() => {});
      }
    },
    get clients() {
      return trackers.size;
    },
    stop() {
      endFlushed();
      for (const client of trackers) end(client);
    },
  };
}

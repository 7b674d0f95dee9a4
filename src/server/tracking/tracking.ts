/**
 * CLIENT TRACKING: notifies clients when values that they have cached change anywhere in the cluster.
 *
 * The guarantee is that a client that obeys its invalidations never keeps a replaced value forever, despite
 * node and network failures. If this node may have missed a change, it tells its clients to discard
 * everything (`near/following.ts` decides when). A client whose own node fails notices that through its
 * connection.
 */
import { type Clock, ms } from "@phyxius/clock";
import type { Cache } from "../../node/cache.ts";
import type { KeyChange } from "../../operations/follow-changes.ts";
import { type Client, isSubscriber, type Tracker } from "../client.ts";
import { databaseOf } from "../databases.ts";
import { Push } from "../protocol/reply.ts";
import { bytesOf, clientKeyOf, type Text } from "../text.ts";
import { ReadKeys } from "./read-keys.ts";

const CHANNEL = "__redis__:invalidate";
const FLUSHED = "flushed";
/** Changes are collected for this long, so that one invalidation message can carry many keys. */
const COALESCE_MS = 5;
/**
 * Before a client is told to discard everything, up to this many of its recently read keys are invalidated by
 * name.
 */
const RECENT_KEYS_MAX = 1024;

/** Encodes a text with one character per byte, so that `startsWith` compares byte prefixes. */
export function byteStringOf(text: Text): string {
  return bytesOf(text).toString("latin1");
}

/**
 * Whether the change is the client's own write. An expiry or eviction carries the id of the write too, but
 * must still be reported.
 */
function isOwn({ tracker }: Client, { operation, hasValue }: KeyChange): boolean {
  const hadValue = tracker?.own.get(operation);
  if (hadValue === undefined) return false;
  if (hasValue) tracker?.own.set(operation, true);
  return hasValue || !hadValue;
}

type TrackedCache = Pick<Cache, "followChanges" | "ask" | "onAsk" | "members" | "self">;

export class Tracking {
  readonly keys: ReadKeys<Client>;
  private readonly cache: TrackedCache;
  private readonly clock: Clock;
  private readonly connected: ReadonlyMap<number, Client>;
  private readonly endFlushed: () => void;
  private readonly trackers = new Set<Client>();
  /** The tracking clients in broadcast mode (BCAST). */
  private readonly listeners = new Set<Client>();
  /** The keys that the running command of each broadcast client has changed. */
  private readonly written = new Map<Client, Text[]>();
  /**
   * The clients that will soon be told to discard everything that they have cached. The value is true if the
   * client must be told even when it has no tracked keys.
   */
  private readonly flushed = new Map<Client, boolean>();
  private following: Promise<() => void> | null = null;
  /** The changes not yet sent to the broadcast clients. */
  private changed: KeyChange[] = [];

  constructor(cache: TrackedCache, clock: Clock, clients: ReadonlyMap<number, Client>) {
    this.cache = cache;
    this.clock = clock;
    this.connected = clients;
    this.keys = new ReadKeys<Client>(clock, {
      notify: (client, key) => this.invalidateKey(client, key),
      ignores: isOwn,
    });
    this.endFlushed = cache.onAsk(FLUSHED, () => {
      this.invalidateEverybody(true);
      return null;
    });
  }

  get clients(): number {
    return this.trackers.size;
  }

  /** Turns tracking on for the client. Resolves once this node receives the changes of all nodes. */
  async begin(client: Client, tracker: Tracker): Promise<void> {
    this.trackers.add(client);
    this.following ??= this.cache.followChanges((change) => this.onChange(change));
    await this.following;
    // The client may have disconnected while we waited.
    if (!this.trackers.has(client)) return;
    client.tracker = tracker;
    if (tracker.prefixes !== null) this.listeners.add(client);
  }

  end(client: Client): void {
    this.keys.dropAll(client);
    client.tracker = null;
    this.listeners.delete(client);
    this.flushed.delete(client);
    this.written.delete(client);
    if (!this.trackers.delete(client) || this.trackers.size > 0) return;
    void this.following?.then((stop) => stop()).catch(() => {});
    this.following = null;
  }

  /** Sends the client an invalidation for the key, after its pending replies. */
  invalidateKey(client: Client, key: string): void {
    this.invalidate(client, [clientKeyOf(key)]);
  }

  /** Records that the client has changed the key, or may have changed it if `isCertain` is false. */
  noteOwn(client: Client, database: number, key: string, isCertain: boolean): void {
    const { tracker } = client;
    if (tracker === null) return;
    const text = clientKeyOf(key);
    const wantsIt = !(isCertain && tracker.isNoLoop);
    if (tracker.prefixes === null) {
      if (this.keys.drop(client, database, key) && wantsIt) this.invalidate(client, [text]);
    } else if (wantsIt) {
      const texts = this.written.get(client) ?? [];
      this.written.set(client, texts);
      texts.push(text);
    }
  }

  /**
   * Called when the client's command ends. In broadcast mode, this sends the invalidations for all keys that
   * it changed.
   */
  endCommand(client: Client): void {
    const texts = this.written.get(client);
    if (texts === undefined) return;
    this.written.delete(client);
    for (const prefix of client.tracker?.prefixes ?? []) {
      const ofPrefix = texts.filter((text) => byteStringOf(text).startsWith(prefix));
      if (ofPrefix.length > 0) this.invalidate(client, ofPrefix);
    }
  }

  /**
   * Called when the client has flushed a database. Tracking clients on all nodes are told to discard
   * everything.
   */
  noteFlush(client: Client): void {
    const { cache } = this;
    // Notify this client immediately, so that its next read cannot use a value cached before the flush.
    this.invalidateAll(client, false);
    this.invalidateEverybody(true);
    for (const { id } of cache.members().members) {
      // Tell the other nodes about the flush. Errors are ignored, because a node that misses this request
      // still learns of the deleted keys.
      if (id !== cache.self) void cache.ask(id, FLUSHED, null).catch(() => {});
    }
  }

  stop(): void {
    this.endFlushed();
    for (const client of this.trackers) this.end(client);
  }

  private invalidate(client: Client, keys: readonly Text[] | null): void {
    const { tracker, writer } = client;
    if (tracker === null) return;
    const { redirect } = tracker;
    const target = redirect === 0 ? client : this.connected.get(redirect);
    if (target === undefined || (target !== client && target.hasEnded)) {
      tracker.isRedirectBroken = true;
      if (writer.protocol === 3) client.pushAfterReplies(new Push(["tracking-redir-broken", redirect]));
    } else if (target.writer.protocol === 3) target.pushAfterReplies(new Push(["invalidate", keys]));
    else if (target !== client && isSubscriber(target)) target.push(new Push(["message", CHANNEL, keys]));
  }

  private invalidateAll(client: Client, isCertain: boolean): void {
    const hadRead = this.keys.dropAll(client);
    if (isCertain || hadRead || this.listeners.has(client)) this.invalidate(client, null);
  }

  /** @param isCertain if false, only clients that may have cached something are notified */
  private invalidateEverybody(isCertain: boolean): void {
    const isWaiting = this.flushed.size > 0;
    for (const client of this.trackers)
      this.flushed.set(client, isCertain || this.flushed.get(client) === true);
    if (isWaiting || this.flushed.size === 0) return;
    // Delay the notice so that repeated ones are merged: FLUSHALL causes one for each database.
    void this.clock.sleep(ms(COALESCE_MS)).then(() => {
      if ([...this.listeners].every((client) => this.flushed.has(client))) this.changed = [];
      for (const [client, wasCertain] of this.flushed) {
        // When told to discard everything, node-redis keeps a reply that it is still processing, and would
        // cache that value forever. It does discard the reply if the key is invalidated by name first.
        const recent = this.keys.lastRead(client, RECENT_KEYS_MAX);
        if (recent.length > 0) this.invalidate(client, recent.map(clientKeyOf));
        this.invalidateAll(client, wasCertain);
      }
      this.flushed.clear();
    });
  }

  private invalidateChanged(): void {
    const reported = this.changed.map((change) => {
      const text = clientKeyOf(change.key);
      return { ...change, text, beginning: byteStringOf(text) };
    });
    this.changed = [];
    reported.sort((a, b) => (a.beginning < b.beginning ? -1 : 1));
    for (const client of this.listeners) {
      const { prefixes } = client.tracker ?? {};
      for (const prefix of prefixes ?? []) {
        const ofPrefix = reported.filter(
          (change) => change.beginning.startsWith(prefix) && !isOwn(client, change),
        );
        const texts = [...new Map(ofPrefix.map(({ beginning, text }) => [beginning, text])).values()];
        if (texts.length > 0) this.invalidate(client, texts);
      }
    }
  }

  private onChange(change: KeyChange | null): void {
    if (change === null) {
      this.invalidateEverybody(false);
      return;
    }
    const database = databaseOf(change.namespace);
    if (database === null) return;
    this.keys.change(database, change.key, change);
    if (this.listeners.size === 0) return;
    this.changed.push(change);
    if (this.changed.length === 1)
      void this.clock.sleep(ms(COALESCE_MS)).then(() => this.invalidateChanged());
  }
}

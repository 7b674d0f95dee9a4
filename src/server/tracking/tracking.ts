/**
 * Notifies clients which of the values that they keep have changed, wherever in the cluster, as CLIENT TRACKING asks for.
 *
 * What is promised: a client that gives up what it is notified of keeps no value for ever that was replaced, whatever happens to nodes and
 * the network between them. When this node may have missed a change, clients are told that everything may have changed; when
 * that is, `near/following.ts` says. A client whose own node is gone notices by its connection.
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
  /** Resolves when changes at all nodes are heard of. */
  begin(client: Client, tracker: Tracker): Promise<void>;
  end(client: Client): void;
  readonly keys: ReadKeys<Client>;
  /** Behind its replies the client is told to give up the key. */
  giveUp(client: Client, key: string): void;
  /** The client has changed the key, or, if that is not certain, may have. */
  noteOwn(client: Client, database: number, key: string, isCertain: boolean): void;
  /** Its command is over. In broadcast mode, it is now notified of all keys that the command changed. */
  endCommand(client: Client): void;
  /** The client has emptied a database. Clients at all nodes are told that everything has changed. */
  noteFlush(client: Client): void;
  readonly clients: number;
  stop(): void;
}

const CHANNEL = "__redis__:invalidate";
const FLUSHED = "flushed";
/** Many keys go into one invalidation. */
const TOGETHER_MS = 5;
/** The most keys that are invalidated by name before a notice that everything has changed. */
const RECENT_KEYS_MAX = 1024;

/** Texts that begin with the same bytes begin with the same characters of this. */
export function beginningOf(text: Text): string {
  return bytesOf(text).toString("latin1");
}

/** The expiry or eviction of a value names the operation that wrote it, but is news to its writer. */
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
  /** Those of them who want to hear of all keys. */
  const listeners = new Set<Client>();
  /** What the running command of each listener has changed. */
  const written = new Map<Client, Text[]>();
  let following: Promise<() => void> | null = null;
  /** What they have not heard yet. */
  let changed: KeyChange[] = [];
  /** The clients that are about to be notified that everything may have changed, and whether it is certain. */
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

  /** @param isCertain otherwise only clients that may keep something are notified */
  function invalidateEverybody(isCertain: boolean): void {
    const isWaiting = flushed.size > 0;
    for (const client of trackers) flushed.set(client, isCertain || flushed.get(client) === true);
    if (isWaiting || flushed.size === 0) return;
    // Emptying all databases changes everything many times.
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
      // It may have gone meanwhile.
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
      // It must not read what it keeps from before.
      invalidateAll(client, false);
      invalidateEverybody(true);
      for (const { id } of cache.members().members) {
        // Whoever does not hear of it hears of the keys.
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

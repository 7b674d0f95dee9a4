/** What the server knows of one client. */
import type { Endpoint } from "../cluster/sockets.ts";
import type { ReplyWriter } from "./protocol/reply-writer.ts";
import type { Reply } from "./protocol/reply.ts";
import type { Text } from "./text.ts";

/** Commands that wait for EXEC. */
export interface Transaction {
  readonly commands: (readonly Text[])[];
  /** One of them could not be, so none is run. */
  hasFailed: boolean;
}

export interface Watched {
  readonly key: string;
  readonly database: number;
  readonly version: string | null;
}

/** What is kept for a client, in bytes. */
export interface Buffers {
  /** Of a command that is not whole: what was not read yet, and its words. */
  readonly unread: number;
  readonly words: number;
  /** All input: unfinished, waiting and running commands, watched keys and subscriptions. */
  readonly input: number;
  /** Of replies: what will be written in a moment, and what the client has not taken. */
  readonly unwritten: number;
  readonly untaken: number;
  /** How many replies wait for others. */
  readonly replies: number;
}

/** What a client has asked for with CLIENT TRACKING. */
export interface Tracker {
  /** The client that is notified in its place; 0 for none. */
  readonly redirect: number;
  /** It is notified of all keys that begin with one of these (see `beginningOf`); null: of those that it reads. */
  readonly prefixes: readonly string[] | null;
  /** Which reads count: with `optin` those that CLIENT CACHING announces, with `optout` all others. */
  readonly mode: "all" | "optin" | "optout";
  /** It does not want to be notified of what it changes itself. */
  readonly isDeafToItself: boolean;
  /**
   * Operations by which it has changed keys, the latest, and whether each was seen to leave a value. It was notified of these at once, or
   * does not want to be.
   */
  readonly own: Map<string, boolean>;
  /** CLIENT CACHING was said: the next command is an exception. */
  isException: boolean;
  /** The client that was to be notified in its place is gone. */
  isBroken: boolean;
}

export interface Client {
  readonly id: number;
  readonly remote: Endpoint;
  /** Where it has reached this node. */
  readonly local: Endpoint;
  readonly sinceMs: number;
  readonly writer: ReplyWriter;
  readonly buffers: Buffers;
  /** It has quit, or was killed, and may still be connected for a moment. */
  readonly hasEnded: boolean;
  database: number;
  isTrusted: boolean;
  name: Text;
  library: { name: Text; version: Text };
  transaction: Transaction | null;
  /** Keys that must not change before EXEC, with what was there, by database and key. */
  readonly watched: Map<string, Watched>;
  readonly channels: Set<string>;
  readonly patterns: Set<string>;
  readonly shards: Set<string>;
  lastCommand: string;
  lastMs: number;
  /** So many of the next answers are not sent; `Infinity` for all of them. */
  silence: number;
  /** What it wants to be notified of the keys that it keeps; null for nothing. */
  tracker: Tracker | null;
  /** Sends what it did not ask for. */
  push(reply: Reply): void;
  /** The same, behind the replies to all that it has asked. */
  pushAfterReplies(reply: Reply): void;
  /** Runs what has waited for a reason outside the client. */
  resume(): void;
  /** Ends the connection when everything was sent. */
  quit(): void;
  /** Ends it at once. */
  kill(): void;
}

export function isSubscriber({ channels, patterns, shards }: Client): boolean {
  return channels.size + patterns.size + shards.size > 0;
}

/** As it was when it came. */
export function resetClient(client: Client, isTrusted: boolean): void {
  client.database = 0;
  client.isTrusted = isTrusted;
  client.name = "";
  client.transaction = null;
  client.watched.clear();
  client.writer.protocol = 2;
  client.silence = 0;
}

import type { Endpoint } from "../cluster/sockets.ts";
import type { ReplyWriter } from "./protocol/reply-writer.ts";
import type { Reply } from "./protocol/reply.ts";
import type { Text } from "./text.ts";

/** The commands queued since MULTI, which run at EXEC. */
export interface QueuedTransaction {
  readonly commands: (readonly Text[])[];
  /** True if a command was rejected while being queued. EXEC then runs none of them. */
  hasFailed: boolean;
}

export interface Watched {
  readonly key: string;
  readonly database: number;
  readonly version: string | null;
}

/** The sizes of a client's buffers, in bytes. */
export interface Buffers {
  /**
   * The bytes of a partly received command that are not parsed yet. `words` counts the bytes of its parsed
   * arguments.
   */
  readonly unread: number;
  readonly words: number;
  /** All input: unfinished, waiting and running commands, watched keys and subscriptions. */
  readonly input: number;
  /**
   * The reply bytes that are about to be written to the socket. `untaken` counts those that the client has
   * not read yet.
   */
  readonly unwritten: number;
  readonly untaken: number;
  /** The number of replies still pending in the client's pipeline. */
  readonly replies: number;
}

export interface Tracker {
  /** The id of the client that receives the invalidations instead (REDIRECT), or 0 for none. */
  readonly redirect: number;
  /**
   * In BCAST mode, the key prefixes to report, encoded by `byteStringOf`. Null if only the keys that the
   * client reads count.
   */
  readonly prefixes: readonly string[] | null;
  /**
   * Which reads are tracked: `optin` tracks only reads that follow CLIENT CACHING, and `optout` tracks all
   * other reads.
   */
  readonly mode: "all" | "optin" | "optout";
  /** NOLOOP: the client receives no invalidations for its own writes. */
  readonly isNoLoop: boolean;
  /**
   * The ids of the client's most recent write operations, each with whether it was seen to store a value.
   * Change reports for these operations are skipped, because the client was already notified or has set
   * NOLOOP.
   */
  readonly own: Map<string, boolean>;
  /** True after CLIENT CACHING: the next command is exempt from the default of the tracking mode. */
  hasCachingOverride: boolean;
  /** True once the REDIRECT target has disconnected. */
  isRedirectBroken: boolean;
}

export interface Client {
  readonly id: number;
  readonly remote: Endpoint;
  readonly local: Endpoint;
  readonly sinceMs: number;
  readonly writer: ReplyWriter;
  readonly buffers: Buffers;
  /** True once the client has quit or been killed. Its socket may stay open a little longer. */
  readonly hasEnded: boolean;
  database: number;
  isTrusted: boolean;
  name: Text;
  library: { name: Text; version: Text };
  transaction: QueuedTransaction | null;
  /** The keys that must not change before EXEC, with their versions at WATCH, indexed by database and key. */
  readonly watched: Map<string, Watched>;
  readonly channels: Set<string>;
  readonly patterns: Set<string>;
  readonly shards: Set<string>;
  lastCommand: string;
  lastMs: number;
  /** The number of upcoming replies to suppress (CLIENT REPLY). `Infinity` suppresses all of them. */
  repliesToSkip: number;
  tracker: Tracker | null;
  /** Sends an unsolicited message, such as a published message or an invalidation. */
  push(reply: Reply): void;
  /** Sends an unsolicited message after the replies to all commands in flight. */
  pushAfterReplies(reply: Reply): void;
  /** Retries the client's commands that were held back, for example by CLIENT PAUSE. */
  resume(): void;
  quit(): void;
  kill(): void;
}

export function isSubscriber({ channels, patterns, shards }: Client): boolean {
  return channels.size + patterns.size + shards.size > 0;
}

/** Restores the state of a new connection, for the RESET command. */
export function resetClient(client: Client, isTrusted: boolean): void {
  client.database = 0;
  client.isTrusted = isTrusted;
  client.name = "";
  client.transaction = null;
  client.watched.clear();
  client.writer.protocol = 2;
  client.repliesToSkip = 0;
}

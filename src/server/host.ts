import type { Clock } from "@phyxius/clock";
import type { Cache } from "../node/cache.ts";
import type { Endpoint } from "../cluster/sockets.ts";
import type { KeyedOperations } from "../operations/keyed-operations.ts";
import type { Batches } from "./batches.ts";
import type { Client } from "./client.ts";
import type { Database } from "./commands/execute.ts";
import type { InputBuffers } from "./input-buffers.ts";
import type { Messages } from "./messages.ts";
import type { Monitors } from "./monitors.ts";
import type { Notifications } from "./notifications.ts";
import type { OutputBuffers } from "./output-buffers.ts";
import type { Pause } from "./pause.ts";
import type { Rates } from "./rates.ts";
import type { KeptScripts } from "./scripts/kept-scripts.ts";
import type { SplitGuard } from "./split-guard.ts";
import type { Text } from "./text.ts";
import type { Tracking } from "./tracking/tracking.ts";
import type { Tunables } from "./tunables.ts";
import type { CommandStatistics } from "./command-statistics.ts";
import type { Replica } from "../node/replica.ts";
import type { Turns } from "./turns.ts";

export interface ServerCounts {
  connections: number;
  refusedConnections: number;
  /** Clients that were disconnected because of the memory that their input or their unread output took. */
  evictedClients: number;
  commands: number;
  failures: number;
  readBytes: number;
  writtenBytes: number;
  /** The number of key reads that found a value. */
  hits: number;
  misses: number;
}

export interface ProcessInfo {
  readonly id: number;
  /**
   * Shown by `INFO` as `cache_version`. A simulated server has none, so that a new version number changes no
   * run.
   */
  readonly version?: string;
  readonly usedBytes: number;
  readonly userCpuSeconds: number;
  readonly systemCpuSeconds: number;
}

export interface ServerHost {
  readonly cache: Cache;
  /** The internals of the cache node. Null if `cache` is not a real node, such as a test stub. */
  readonly replica: Replica | null;
  readonly clock: Clock;
  /**
   * The cache node's clock, from which TTLs are measured. It may stand still during a turn of the event loop.
   */
  readonly expiryClock: Pick<Clock, "now">;
  readonly turns: Turns;
  readonly batches: Batches;
  readonly splitGuard: SplitGuard;
  readonly self: string;
  readonly endpoint: Endpoint;
  readonly startedMs: number;
  readonly databases: number;
  /** The memory limit for values in bytes, or 0 for no limit. */
  readonly bytesMax: number;
  readonly clientsMax: number;
  readonly pipelineOrder: "cluster" | "batched" | "node" | "serial";
  readonly tunables: Tunables;
  readonly isDurable: boolean;
  readonly clients: ReadonlyMap<number, Client>;
  readonly input: InputBuffers;
  readonly output: OutputBuffers;
  readonly messages: Messages;
  readonly notifications: Notifications;
  readonly monitors: Monitors;
  readonly scripts: KeptScripts;
  readonly tracking: Tracking;
  readonly pause: Pause;
  readonly counts: ServerCounts;
  readonly rates: Rates;
  readonly commandStats: CommandStatistics;
  readonly requiresPassword: boolean;
  isPassword(user: Text, password: Text): boolean;
  keyedOf(database: number): KeyedOperations;
  /** Returns the client's view of a database, by default the one that it has selected. */
  databaseOf(client: Client, index?: number): Database;
  readonly processInfo: () => ProcessInfo;
  /** Returns a uniform random number in [0, 1). */
  readonly random: () => number;
}

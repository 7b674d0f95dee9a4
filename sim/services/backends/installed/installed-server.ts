/**
 * Describes how to run a database server that is installed on the host. Each database implements it in its
 * `installed.ts`.
 */
import type { ServerAccess } from "../store-access.ts";
import type { ServerConnection } from "./connection.ts";
import type { Software } from "./software.ts";
import type { SettingsTarget } from "../settings/match-settings.ts";
import type { DatabaseKind } from "../needs.ts";

export interface InstalledServer {
  readonly software: Software;
  /** The name of the `cache-sim/node` function that defines this kind of machine. */
  readonly kind: DatabaseKind;
  /** The login that the simulator uses when it queries the server itself. */
  readonly login?: Pick<ServerAccess, "database" | "password">;
  /** The port that clients connect to on the simulated machine. */
  readonly port: number;
  /** The file name of the Unix socket, if the server requires a specific one. */
  readonly socketName?: string;
  /** Matches the line that the server prints to stdout or stderr once it accepts clients. */
  readonly readyLine: RegExp;
  /** The signal that shuts the server down cleanly, without waiting for its clients. */
  readonly stopSignal: NodeJS.Signals;
  /**
   * How much virtual time the server may need to start. It is started this long before each run. Default: 0.
   */
  readonly bootMs?: number;
  /**
   * Whether the server starts once and is forked for each run. Suits single-process servers that start
   * slowly.
   */
  readonly isForked?: boolean;
  readonly env?: Readonly<Record<string, string>>;
  readonly replication?: Replication | undefined;
  /**
   * Returns the command and arguments that initialize the empty data folder. The command runs once, in real
   * time.
   */
  initialize?(paths: ServerPaths): readonly string[];
  /**
   * The free disk space that `initialize` needs. Set this if the command does not report a full disk itself.
   */
  readonly initialBytes?: number;
  /**
   * Returns the server's arguments. They must keep it in the foreground, listening only on `paths.socket`.
   */
  args(paths: ServerPaths, role: Role): readonly string[];
  /** Returns the input that `prepare` reads from files, as JSON data. @throws BackendError */
  readonly readSchema?: () => unknown;
  /** Loads the initial data. Runs once, before `setup`. @returns notes for the user */
  prepare?(connect: () => ServerConnection): Promise<readonly string[]>;
  /**
   * Returns accessors that apply each copy's recorded server settings after `setup`. See
   * `recorded-settings.ts`.
   */
  settingsTargets?(connect: () => ServerConnection): readonly SettingsTarget[];
  /** Runs an invariant's query on a new connection. */
  query(connection: ServerConnection, request: never): unknown;
  /** Rewrites the traffic of one client connection. If undefined, bytes pass through unchanged. */
  translate?(ends: ConnectionEnds): Translator;
  /**
   * Whether the bytes are a client's monitoring request. Defining this lets the server sleep while idle (see
   * `idle-sleep.ts`). The server must then handle a request's timeout on the thread that read the request.
   */
  readonly isHeartbeat?: (request: Buffer) => boolean;
  /** Whether the server's periodic work may be delayed while it is idle: see `slow-ticks.ts`. */
  readonly allowsSlowTicks?: boolean;
  /**
   * Whether a power loss cuts off what has been appended to this file since its last sync. Other files lose
   * nothing.
   */
  readonly isAppendOnly?: (path: string) => boolean;
}

export interface ServerPaths {
  readonly program: string;
  /** The data folder, which is also the server's working directory. */
  readonly data: string;
  readonly socket: string;
}

export interface Role {
  /** Whether the server is being started to write the initial data files for all runs. */
  readonly isPreparing?: boolean;
  /** The host name of the primary, if this server is a replica. */
  readonly primary?: string | undefined;
}

export interface ConnectionEnds {
  readonly toServer: (bytes: Uint8Array) => void;
  readonly toClient: (bytes: Uint8Array) => void;
  readonly close: () => void;
  /** Opens another connection to the server. Only `Translator.fromClient` may call this. */
  readonly connect: () => ServerConnection;
  /** The time since the machine restarted, or null if it has never restarted. */
  readonly sinceRestartMs: number | null;
}

export interface Translator {
  readonly fromClient: (bytes: Buffer) => void;
  readonly fromServer: (bytes: Buffer) => void;
}

/** The operations needed to fail over from a primary to its replica. See `failover.ts`. */
export interface Replication {
  readonly failoverMs: number;
  /** Makes the replica the primary. Returns false if it has no copy of the data yet. */
  promote(connection: ServerConnection): boolean;
  demote(connection: ServerConnection, primary: string): void;
}

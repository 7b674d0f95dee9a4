/** What the simulator has to know of a server that is installed on this computer. `servers/` has a file for each. */
import type { ServerAccess } from "../store-access.ts";
import type { Connection } from "./connection.ts";
import type { Software } from "./software.ts";
import type { SettingsTarget } from "../settings/match-settings.ts";

export interface InstalledServer {
  readonly software: Software;
  /** The function of `cache-sim/node` that makes its machine. */
  readonly kind: ServerAccess["kind"];
  /** For the simulator's own connection. */
  readonly login?: Pick<ServerAccess, "database" | "password">;
  /** Where clients reach its machine. */
  readonly port: number;
  /** The name of its Unix socket, if it cannot choose any. */
  readonly socketName?: string;
  /** What it prints to stdout or stderr once it accepts clients. */
  readonly readyLine: RegExp;
  /** Makes it shut down cleanly, without waiting for its clients. */
  readonly stopSignal: NodeJS.Signals;
  /** How long it may sleep while it starts. It starts that much before each run. Default: 0. */
  readonly bootMs?: number;
  /** Whether it starts only once, and each run gets a fork. For a server that is one process, and slow to start. */
  readonly isForked?: boolean;
  readonly env?: Readonly<Record<string, string>>;
  readonly replication?: Replication | undefined;
  /** A command, with its arguments, that fills the empty data folder. It runs once, in real time. */
  initialize?(paths: ServerPaths): readonly string[];
  /** The room that this command needs, if it does not say when it has none. */
  readonly initialBytes?: number;
  /** It has to stay in the foreground, and listen only on `paths.socket`. */
  args(paths: ServerPaths, role: Role): readonly string[];
  /** What `prepare` reads from files, as JSON data. @throws BackendError */
  readonly readSchema?: () => unknown;
  /** Runs once, before `setup`. @returns notes for the user */
  prepare?(connect: () => Connection): Promise<readonly string[]>;
  /** Reads and changes its settings after `setup`, for the copies that have a profile: see `recorded-settings.ts`. */
  settingsTargets?(connect: () => Connection): readonly SettingsTarget[];
  /** Answers an invariant, on a new connection: see `final-state/`. */
  query(connection: Connection, request: never): unknown;
  /** Changes what passes through one client's connection. Without it, bytes pass as they are. */
  translate?(ends: ConnectionEnds): Translator;
  /**
   * Whether these bytes are a request by which a client only watches the server. A server that has this sleeps while it is idle: see
   * `idle-sleep.ts`. It must time a request out on the thread that has read it.
   */
  readonly isHeartbeat?: (request: Buffer) => boolean;
  /** Whether the server's periodic work may be delayed while it is idle: see `slow-ticks.ts`. */
  readonly allowsSlowTicks?: boolean;
  /** Whether a power loss cuts off what has been appended to this file since its last sync. Other files lose nothing. */
  readonly isAppendOnly?: (path: string) => boolean;
}

export interface ServerPaths {
  readonly program: string;
  /** Also its working directory. */
  readonly data: string;
  readonly socket: string;
}

export interface Role {
  /** It is writing the files from which all runs start. */
  readonly isPreparing?: boolean;
  /** The host to replicate. */
  readonly primary?: string | undefined;
}

export interface ConnectionEnds {
  readonly toServer: (bytes: Uint8Array) => void;
  readonly toClient: (bytes: Uint8Array) => void;
  readonly close: () => void;
  /** Another connection to the server. Only `fromClient` may use it. */
  readonly connect: () => Connection;
  /** Null in the machine's first incarnation. */
  readonly sinceRestartMs: number | null;
}

export interface Translator {
  readonly fromClient: (bytes: Buffer) => void;
  readonly fromServer: (bytes: Buffer) => void;
}

/** A primary and a replica: see `failover.ts`. */
export interface Replication {
  readonly failoverMs: number;
  /** False if the replica has no copy of the data yet. */
  promote(connection: Connection): boolean;
  demote(connection: Connection, primary: string): void;
}

/** What the preload in each process of a recorded command tells `cache-sim record`: lines of JSON, in a file for each thread. */
import type { RecordedCall } from "./providers/watch-calls.ts";
import type { Peer } from "./stores/peer.ts";

/** What a process reports about its Node.js. */
export interface Runtime {
  readonly version: string;
  readonly locale: string;
  /** Undefined if the zone has no name. */
  readonly timeZone: string | undefined;
  /** How far local time was ahead of UTC at `atMs`. */
  readonly offsetMinutes: number;
  readonly atMs: number;
}

/** How a process was started. Paths are those of this computer. */
export interface Launch {
  /** The entry and its arguments. A launcher such as ts-node has put its own in their place by now. */
  readonly argv: readonly string[];
  readonly execArgv: readonly string[];
  readonly nodeOptions: string;
  readonly cwd: string;
  readonly isClusterWorker: boolean;
  readonly runtime?: Runtime;
}

/** Only `remove` can be of a whole folder. */
export type FileUse = "read" | "write" | "append" | "remove";

export interface TestName {
  readonly file: string | undefined;
  /** Those of its suites, and its own. */
  readonly titles: readonly string[];
}

/** The steps of a request in a command that runs tests. Its `id` begins with its thread. */
export type TestEvent = { readonly type: "test" } & (
  | {
      readonly step: "begin";
      readonly id: string;
      /** Equal for requests to the same handler. */
      readonly server: string;
      /** 0 without a socket. */
      readonly port: number;
      /** Whether another server of its thread has an open request. */
      readonly isBesideAnother: boolean;
      readonly test: TestName | undefined;
      readonly atMs: number;
      readonly clockMs: number;
      /** Only if they have changed. Null stands for the value in the user's shell. */
      readonly variables: Readonly<Record<string, string | null>> | undefined;
    }
  /** A wait follows. */
  | {
      readonly step: "store";
      readonly id: string;
      readonly peer: Peer;
      readonly isUsed: boolean;
      readonly needsRows: boolean;
    }
  /** What only the process itself can read, or why it cannot. */
  | {
      readonly step: "rows";
      readonly id: string;
      readonly kind: "postgres" | "sqlite" | "files";
      readonly rows: readonly (readonly [string, string[] | null])[] | string;
    }
  /** `parameters` are the parts of its path that the router has taken as values. */
  | {
      readonly step: "end";
      readonly id: string;
      readonly exchange: RecordedCall;
      readonly parameters: readonly string[];
      readonly atMs: number;
    }
  /** `request` is its method and path, or empty. */
  | {
      readonly step: "send";
      readonly pid: number;
      readonly test: TestName;
      readonly request: string;
      readonly atMs: number;
    }
);

export type Handshake = { readonly port: number } & Pick<RecordedCall, "url" | "headers">;

/** A connection that stays open, or a message on it. */
export type SocketEvent = { readonly type: "socket"; readonly id: string; readonly atMs: number } & (
  | { readonly method: "WEBSOCKET" | "SSE"; readonly handshake: Handshake }
  | { readonly isOfClient: boolean; readonly text: string }
);

export type Event =
  | SocketEvent
  | TestEvent
  | { readonly type: "start"; readonly ppid: number; readonly atMs: number }
  | { readonly type: "launch"; readonly launch: Launch }
  | { readonly type: "exit"; readonly atMs: number }
  /** Has no value if the user's shell has the same one, so that unrelated secrets never reach the disk. */
  | { readonly type: "variable"; readonly name: string; readonly value?: string }
  | { readonly type: "listen"; readonly port: number }
  | { readonly type: "peer"; readonly peer: Peer }
  | {
      readonly type: "served";
      readonly port: number;
      readonly exchange: RecordedCall;
      /** Set if the response came before the end of the request body. A later event with the same id has the whole body. */
      readonly early?: { readonly id: string; readonly isComplete: boolean } | undefined;
    }
  | { readonly type: "call"; readonly call: RecordedCall }
  | { readonly type: "code"; readonly path: string }
  /** `isLate` if requests may use it, and not only the start or the exit. */
  | { readonly type: "file"; readonly path: string; readonly use: FileUse; readonly isLate: boolean }
  | { readonly type: "command"; readonly line: string; readonly output: string }
  /** The thread stands still until this name is in `SESSION.waits`. */
  | { readonly type: "wait"; readonly name: string }
  | { readonly type: "problem"; readonly text: string };

/** What the preload needs to know. */
export interface SessionSettings {
  /** Absolute. */
  readonly folder: string;
  /** Of `cache-sim record`. Nobody waits for it once it has ended. */
  readonly pid: number;
  /** `markOf` each variable of the user's shell. */
  readonly shell: readonly string[];
  /** The tables whose rows are left out. */
  readonly without: readonly string[];
  /** The command is recorded as a running service, even if it runs tests. */
  readonly isService: boolean;
}

/** In the session's folder. */
export const SESSION = {
  preload: "preload.cjs",
  events: "events",
  /** Threads wait only while it exists. */
  waits: "waits",
  /** A thread touches it when it begins to wait. */
  wake: "wake",
  /** It exists from the first request on. */
  begun: "begun",
  /** It exists once a process could not write its events. */
  damaged: "damaged",
  /** It exists if the command runs tests. */
  tests: "tests",
  files: "files",
  state: "state",
} as const;

export function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}

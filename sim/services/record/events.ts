/**
 * The events that the preload script in each recorded process sends to `cache-sim record`, as JSON lines in
 * one file per thread.
 */
import type { RecordedCall } from "./providers/watch-calls.ts";
import type { Peer } from "../databases/live/peer.ts";

/** The Node.js version, locale and time zone of a recorded process. */
export interface Runtime {
  readonly version: string;
  readonly locale: string;
  readonly timeZone: string | undefined;
  /** How far local time was ahead of UTC at `atMs`. */
  readonly offsetMinutes: number;
  readonly atMs: number;
}

/** Describes how a process was started. Its paths are real paths on the recording computer. */
export interface Launch {
  /** The entry file and its arguments, as rewritten by any launcher such as ts-node. */
  readonly argv: readonly string[];
  readonly execArgv: readonly string[];
  readonly nodeOptions: string;
  readonly cwd: string;
  readonly isClusterWorker: boolean;
  readonly runtime?: Runtime;
}

/** How a process used a file. Only `remove` can apply to a whole folder. */
export type FileUse = "read" | "write" | "append" | "remove";

export interface TestName {
  readonly file: string | undefined;
  /** The titles of the enclosing suites, followed by the test's own title. */
  readonly titles: readonly string[];
}

/**
 * An event in the handling of one request during a recorded test run. Its `id` starts with the process and
 * thread id.
 */
export type TestEvent = { readonly type: "test" } & (
  | {
      readonly step: "begin";
      readonly id: string;
      /** Identifies the server. Requests to the same handler function have the same value. */
      readonly server: string;
      /** The server's port, or 0 if the request was injected without a socket. */
      readonly port: number;
      /** Whether another server in the same thread has a request in flight. */
      readonly isBesideAnother: boolean;
      readonly test: TestName | undefined;
      readonly atMs: number;
      readonly clockMs: number;
      /**
       * The environment variables, if they changed since the last request. Null means the same value as in
       * the user's shell.
       */
      readonly variables: Readonly<Record<string, string | null>> | undefined;
    }
  /** Names a database that the request may use. The thread then blocks until the recorder has read it. */
  | {
      readonly step: "store";
      readonly id: string;
      readonly peer: Peer;
      readonly isUsed: boolean;
      readonly needsRows: boolean;
    }
  /** Carries rows that only the process itself can read, or the reason why it could not read them. */
  | {
      readonly step: "rows";
      readonly id: string;
      readonly kind: "postgres" | "sqlite" | "files";
      readonly rows: readonly (readonly [string, string[] | null])[] | string;
    }
  /**
   * The request has finished. `parameters` holds the path segments that the router matched as route
   * parameters.
   */
  | {
      readonly step: "end";
      readonly id: string;
      readonly exchange: RecordedCall;
      readonly parameters: readonly string[];
      readonly atMs: number;
    }
  /** A test sent a request. `request` is its method and path, or empty if they are unknown. */
  | {
      readonly step: "send";
      readonly pid: number;
      readonly test: TestName;
      readonly request: string;
      readonly atMs: number;
    }
);

export type Handshake = { readonly port: number } & Pick<RecordedCall, "url" | "headers">;

/** Reports a new WebSocket or server-sent event stream, or a message on one. */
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
  /**
   * An environment variable. `value` is omitted if it matches the user's shell, so that unrelated secrets
   * never reach the disk.
   */
  | { readonly type: "variable"; readonly name: string; readonly value?: string }
  | { readonly type: "listen"; readonly port: number }
  | { readonly type: "peer"; readonly peer: Peer }
  | {
      readonly type: "served";
      readonly port: number;
      readonly exchange: RecordedCall;
      /**
       * Set if the response came before the end of the request body. A later event with the same id has the
       * whole body.
       */
      readonly early?: { readonly id: string; readonly isComplete: boolean } | undefined;
    }
  | { readonly type: "call"; readonly call: RecordedCall }
  | { readonly type: "code"; readonly path: string }
  /**
   * A file access. `isLate` is true if it may be part of handling requests, rather than of startup or exit.
   */
  | { readonly type: "file"; readonly path: string; readonly use: FileUse; readonly isLate: boolean }
  | { readonly type: "command"; readonly line: string; readonly output: string }
  /** The thread blocks until a file with this name appears in the `SESSION.waits` folder. */
  | { readonly type: "wait"; readonly name: string }
  | { readonly type: "problem"; readonly text: string };

/** The settings that `cache-sim record` passes to the preload script. */
export interface SessionSettings {
  /** The absolute path of the recording session's folder. */
  readonly folder: string;
  /** The process id of `cache-sim record`. Recorded threads stop waiting for it once it has exited. */
  readonly pid: number;
  /** A short hash (`markOf`) of each environment variable in the user's shell. */
  readonly shell: readonly string[];
  /** The tables whose rows are left out of the recording. */
  readonly without: readonly string[];
  /** If true, the command is recorded as a running service, even if it runs tests. */
  readonly isService: boolean;
}

/** The names of the files and folders inside a recording session's folder. */
export const SESSION = {
  preload: "preload.cjs",
  events: "events",
  /** Recorded threads block for the recorder only while this folder exists. */
  waits: "waits",
  /** A thread touches this file to wake the recorder when it starts waiting. */
  wake: "wake",
  /** Created when the first request arrives. */
  begun: "begun",
  /** Created if a process fails to write its events. */
  damaged: "damaged",
  /** The marker file that is created if the recorded command runs tests. */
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

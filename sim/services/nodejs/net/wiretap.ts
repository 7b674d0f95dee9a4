/** Lets `sim/services/calls` see what programs do with their connections and files. A run that records no calls has no tap. */
import type { Http2Stream } from "node:http2";
import type { Socket } from "node:net";
import type { FileTree } from "../../../engine/world/disks/file-tree.ts";
import type { Socket as Connection } from "../../../engine/world/sockets/port.ts";
import type { ProgramInstance } from "../program-instance.ts";

export interface TappedHandle {
  readonly owner: Socket;
}

/** Node's handle for the plain side of TLS. */
export interface TlsStream {
  readonly bytesRead: number;
}

export interface SocketTap {
  connecting(connection: Connection): void;
  connected(problem: string | null): void;
  accepted(connection: Connection): void;
  secured(tls: TlsStream): void;
  /** @returns what is sent. A fault may replace a request */
  wrote(bytes: Uint8Array): Uint8Array;
  /** Before and after the program gets so many bytes. */
  reading(count: number): void;
  hasRead(): void;
  /** The program writes no more. */
  ended(): void;
  /** The program reads no more either. */
  closed(): void;
  /** The connection has broken. Null if the other side has ended it. */
  lost(problem: string | null): void;
}

/** What a program waits for without a connection. `thread` is work on the thread pool, such as hashing a password. */
export type WaitKind = "file read" | "file write" | "sqlite" | "thread" | "timer";

/** A change to the disk of a program's machine. */
export interface DiskWrite {
  /** A function of `node:fs`, or `transaction` for SQLite. */
  readonly verb: string;
  /** Absolute. A rename has its source first. */
  readonly paths: readonly string[];
}

interface Wiretap {
  /** Null while nobody listens. A trial may kill the program in it. @returns whether the write is to fail */
  readonly writes: ((instance: ProgramInstance, write: DiskWrite) => boolean) | null;
  /** A program begins to wait. @returns how many milliseconds longer that takes */
  waits(instance: ProgramInstance, kind: WaitKind): number;
  socket(instance: ProgramInstance, handle: TappedHandle): SocketTap;
  /** A client has opened a stream, or a server is about to handle one. */
  stream(stream: Http2Stream): void;
  /** A program is about to use the files of its machine. */
  files(machine: string, tree: FileTree): void;
}

let active: Wiretap | null = null;

export const activeWiretap = (): Wiretap | null => active;

export function setWiretap(wiretap: Wiretap | null): void {
  active = wiretap;
}

/**
 * Talks to `native/controller.c`, which is the parent of a server and owns its temporary folder. All calls
 * are synchronous, so virtual time stands still while the server works. When this thread ends, the pipe
 * closes and the controller cleans up.
 */
import { execFileSync, spawn } from "node:child_process";
import {
  chmodSync,
  chownSync,
  closeSync,
  constants,
  mkdtempSync,
  openSync,
  readSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { inTemporaryFolder } from "../../../engine/files/full-disk.ts";
import { BackendError } from "../backend-error.ts";
import { CONTROLLER, installNative, LIBRARY } from "./native-build.ts";

/** The message types of the controller protocol. The order must match `native/shared.h`. */
const TYPES = [
  "start", // id: the seed; body: paths, arguments and environment
  "open", // id: the new connection
  "data", // connection data, in either direction
  "end", // the peer sends nothing more
  "close", // closes a connection; sent by either side
  "signal", // id: the signal number
  "kill",
  "freeze", // turns the idle server into a template to fork; on failure the server has exited
  "fork", // starts a copy of the template; id: the seed
  "run", // body: the monotonic and wall clocks; all types below are responses to this
  "dialed", // the server has opened a connection; id: the connection; body: host and port
  "synced", // the server has synced a file; id: its length; body: its path
  "read", // body: a path that the server read outside its folder; empty if it ran a command
  "failed", // the host OS failed the server; id: the errno, or 0 if a process was killed
  "exited", // id: the exit code
  "busy", // sent twice a second during a long step; id: the running thread
  "idle", // the last response; body: the next deadline of any thread, then of client-serving threads
] as const;

export interface Message {
  readonly type: (typeof TYPES)[number];
  readonly id: number;
  readonly body: Buffer;
}

const HEADER_BYTES = 12;
const NOTHING = Buffer.alloc(0);
/**
 * Matches a path that can hold servers' folders: a Unix socket's path has at most 107 bytes, and `LD_PRELOAD`
 * is split at spaces and colons.
 */
const USABLE_FOLDER = /^[\w./-]{1,60}$/;
const NOBODY = 65_534;

/** The user that servers run as if we are root, because they refuse to run as root. */
export const OWNER = process.getuid?.() === 0 ? { uid: NOBODY, gid: NOBODY } : null;

export function giveToServer(path: string): void {
  if (OWNER !== null) chownSync(path, OWNER.uid, OWNER.gid);
}

/** The parent folder of all servers' temporary folders. */
export const serversFolder = (): string =>
  USABLE_FOLDER.test(tmpdir()) && isReachable(resolve(tmpdir())) ? resolve(tmpdir()) : "/tmp";

/** Runs work that writes a server's files, and detects a full disk. @throws FullDiskError */
export const inServersFolder = <T>(work: () => T): T => inTemporaryFolder(serversFolder(), work);

export class Controller {
  readonly folder = mkdtempSync(join(serversFolder(), "cache-sim-server-"));
  private readonly requests: number;
  private readonly replies: number;
  private readonly chunk = Buffer.alloc(1 << 16);
  private readonly unsent: Uint8Array[] = [];
  private unread: Buffer = NOTHING;

  constructor() {
    const { folder } = this;
    const program = join(folder, CONTROLLER);
    try {
      inServersFolder(() => installNative(folder));
      for (const name of [CONTROLLER, LIBRARY]) chmodSync(join(folder, name), 0o755);
      const [requests, replies] = [openPipe(join(folder, "requests")), openPipe(join(folder, "replies"))];
      const child = spawn(program, [folder], {
        cwd: folder,
        detached: true,
        stdio: [requests.reader, replies.writer, 2],
      });
      child.on("error", () => {}).unref();
      closeSync(requests.reader);
      closeSync(replies.writer);
      [this.requests, this.replies] = [requests.writer, replies.reader];
      if (child.pid === undefined)
        throw new BackendError(`cannot run ${program}: set TMPDIR to a folder in which programs may run`);
      giveToServer(folder);
    } catch (error) {
      rmSync(folder, { recursive: true, force: true });
      throw error;
    }
  }

  /** Queues a message until the next `flush`. */
  send(type: Message["type"], id = 0, body: Uint8Array = NOTHING): void {
    this.unsent.push(new Uint8Array(Uint32Array.of(TYPES.indexOf(type), id, body.length).buffer), body);
  }

  flush(): void {
    writeFileSync(this.requests, Buffer.concat(this.unsent.splice(0)));
  }

  receive(): Message {
    const header = this.take(HEADER_BYTES);
    const type = TYPES[header.readUInt32LE(0)] as Message["type"];
    return { type, id: header.readUInt32LE(4), body: this.take(header.readUInt32LE(8)) };
  }

  private take(length: number): Buffer {
    while (this.unread.length < length) {
      const count = readSync(this.replies, this.chunk);
      if (count === 0)
        throw new BackendError("the process that controls the server has ended: was it killed?");
      this.unread = Buffer.concat([this.unread, this.chunk.subarray(0, count)]);
    }
    const taken = this.unread.subarray(0, length);
    this.unread = this.unread.subarray(length);
    return taken;
  }
}

/** Whether the user that servers run as can enter the folder. */
function isReachable(folder: string): boolean {
  if (OWNER === null || folder === "/") return true;
  return (statSync(folder).mode & constants.S_IXOTH) !== 0 && isReachable(dirname(folder));
}

/** Creates a named pipe, because the pipes that `spawn` creates cannot be read synchronously. */
function openPipe(path: string): { readonly reader: number; readonly writer: number } {
  inServersFolder(() => execFileSync("mkfifo", [path], { stdio: "pipe" }));
  // Opening one end of a FIFO blocks until the other end is open, so first open it for both reading and
  // writing.
  const both = openSync(path, "r+");
  const ends = { reader: openSync(path, "r"), writer: openSync(path, "w") };
  closeSync(both);
  return ends;
}

/** The simulated `FileHandle` that `fs.promises.open` returns. */
import { EventEmitter } from "node:events";
import { createInterface, type Interface } from "node:readline";
import { Readable, Writable } from "node:stream";
import { fileError } from "./file-error.ts";

type Later = (...args: readonly unknown[]) => Promise<unknown>;
type Stream = (path: null, options: object) => object;

export interface HandleParts {
  readonly promised: Readonly<Record<string, Later>>;
  readonly callbacks: object;
  readonly createReadStream: Stream;
  readonly createWriteStream: Stream;
}

/** Maps `FileHandle` methods to the equivalent `fs` functions that take a file descriptor. */
const BY_NUMBER: Readonly<Record<string, string>> = {
  stat: "fstat",
  truncate: "ftruncate",
  utimes: "futimes",
  chmod: "fchmod",
  chown: "fchown",
  sync: "fsync",
  datasync: "fdatasync",
  readFile: "readFile",
  writeFile: "writeFile",
  appendFile: "appendFile",
};

const PART_BYTES = 16_384;

export class FileHandle extends EventEmitter {
  fd: number;
  private readonly parts: HandleParts;
  private readonly streams = new Set<Readable | Writable>();
  private closing: Promise<void> | null = null;

  constructor(fd: number, parts: HandleParts) {
    super();
    this.fd = fd;
    this.parts = parts;
    for (const [name, work] of Object.entries(BY_NUMBER)) {
      const value = (...args: readonly unknown[]): Promise<unknown> => this.call(work, ...args);
      Object.defineProperty(this, name, { value });
    }
  }

  async read(...args: readonly unknown[]): Promise<object> {
    const [first] = args;
    const isBytes = ArrayBuffer.isView(first);
    const options = isBytes ? {} : ((first ?? {}) as { readonly buffer?: Uint8Array });
    const buffer = isBytes ? first : (options.buffer ?? Buffer.alloc(PART_BYTES));
    const range = isBytes ? rangeOf(args.slice(1)) : [options];
    return { bytesRead: await this.call("read", buffer, ...range), buffer };
  }

  async write(buffer: unknown, ...args: readonly unknown[]): Promise<object> {
    return { bytesWritten: await this.call("write", buffer, ...args), buffer };
  }

  async readv(buffers: unknown, position?: number): Promise<object> {
    return { bytesRead: await this.call("readv", buffers, position), buffers };
  }

  async writev(buffers: unknown, position?: number): Promise<object> {
    return { bytesWritten: await this.call("writev", buffers, position), buffers };
  }

  close(): Promise<void> {
    if (this.closing !== null) return this.closing;
    this.closing = this.closeOnce();
    for (const stream of [...this.streams].filter((each) => !isWriting(each))) stream.destroy();
    this.emit("close");
    return this.closing;
  }

  createReadStream(options: object = {}): object {
    return this.parts.createReadStream(null, { ...options, fd: this });
  }

  createWriteStream(options: object = {}): object {
    return this.parts.createWriteStream(null, { ...options, fd: this });
  }

  readableWebStream(): object {
    // Unlike the other streams, a web stream leaves the file open when it ends.
    const { fd, fs } = this.forStream() as { readonly fd: number; readonly fs: object };
    const stream = this.parts.createReadStream(null, { fd, fs, autoClose: false });
    return Readable.toWeb(stream as Readable);
  }

  readLines(options: object = {}): Interface {
    return createInterface({
      input: this.createReadStream(options) as NodeJS.ReadableStream,
      crlfDelay: Infinity,
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /**
   * Returns stream options that make the stream close this handle when it ends, not just the file descriptor.
   */
  forStream(): object {
    const close = (_fd: number, callback: (error?: unknown) => void): void =>
      void this.close().then(callback, callback);
    return { fd: this.fd, fs: { ...this.parts.callbacks, close } };
  }

  /**
   * Registers a stream to be ended when the handle closes. Otherwise it could use the descriptor after
   * another file has taken it.
   */
  adopt(stream: Readable | Writable): void {
    this.streams.add(stream);
  }

  private async closeOnce(): Promise<void> {
    // Let the write streams flush their buffered data first.
    const writers = [...this.streams].filter(isWriting);
    if (writers.length > 0) await Promise.all(writers.map(finish));
    await this.call("close");
    this.fd = -1;
  }

  private call(name: string, ...args: readonly unknown[]): Promise<unknown> {
    if (this.fd < 0) return Promise.reject(fileError("EBADF", name));
    return (this.parts.promised[name] as Later)(this.fd, ...args);
  }
}

/** In the arguments `offset, length, position`, replaces a missing offset with 0 if a length follows it. */
const rangeOf = ([offset, ...rest]: readonly unknown[]): readonly unknown[] =>
  rest.length > 0 ? [offset ?? 0, ...rest] : [offset];

const isWriting = (stream: Readable | Writable): stream is Writable =>
  stream instanceof Writable && !stream.writableFinished && !stream.destroyed && stream.errored === null;

async function finish(stream: Writable): Promise<void> {
  const error = await new Promise((resolve) => stream.end(resolve));
  // A stream that has failed emits its own error, so leave it alone.
  if (!(error instanceof Error)) stream.destroy();
}

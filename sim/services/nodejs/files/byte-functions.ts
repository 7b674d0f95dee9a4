/** The synchronous functions of `node:fs` that read and write file contents. */
import { MachineStopped } from "../../../engine/world/machines/hooks.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { bytesOf, flagsOf, modeOf, optionsOf, pathOf, timeOf } from "./arguments.ts";
import { Device } from "./devices.ts";
import { fileError } from "./file-error.ts";
import type { OpenFiles } from "./open-files.ts";
import { statsOf } from "./stats.ts";
import { fsConstants } from "../host/constants.ts";

/** The streams behind file descriptors 1 and 2, which loggers write to directly. */
export type StandardStreams = Readonly<
  Record<"stdout" | "stderr", { write(data: string | Uint8Array): unknown }>
>;

export interface ByteOptions {
  readonly flag?: string | number;
  readonly mode?: number;
  readonly flush?: boolean;
}

interface Range {
  readonly offset?: number | null;
  readonly length?: number | null;
  readonly position?: number | bigint | null;
}

const DEFAULT_MODE = 0o666;

export function createByteFunctions(instance: ProgramInstance, files: OpenFiles, streams: StandardStreams) {
  const open = (path: unknown, flags?: string | number, mode?: number | string): number =>
    STANDARD_STREAMS[pathOf(path)] ?? files.open(pathOf(path), flagsOf(flags), modeOf(mode, DEFAULT_MODE));

  function close(fd: number): void {
    if (fd > 2) files.close(fd);
  }

  function withFile<T>(
    file: unknown,
    flags: string | number | undefined,
    mode: number | undefined,
    work: (fd: number) => T,
  ): T {
    if (typeof file === "number") return work(file);
    const fd = open(file, flags, mode);
    try {
      return work(fd);
    } finally {
      close(fd);
    }
  }

  function writeBytes(fd: number, bytes: Uint8Array, position: number | null): number {
    if (fd !== 1 && fd !== 2) {
      const count = files.write(fd, bytes, position);
      if (files.syncsWrites(fd)) fsync(fd);
      return count;
    }
    (fd === 1 ? streams.stdout : streams.stderr).write(Buffer.from(bytes));
    return bytes.length;
  }

  const fsync = (fd: number): void => fsyncNow(instance, files, fd);

  const own = {
    open,
    close,
    fsync,
    fdatasync: fsync,

    read(fd: number, into: Uint8Array, ...range: readonly unknown[]): number {
      const [part, position] = partOf(into, range);
      return fd === 0 ? 0 : files.read(fd, part, position);
    },

    readv(fd: number, buffers: readonly Uint8Array[], position?: number): number {
      let count = 0;
      for (const buffer of buffers) {
        const at = positionOf(position);
        count += files.read(fd, bytesOf(buffer), at === null ? null : at + count);
      }
      return count;
    },

    write(fd: number, data: unknown, ...rest: readonly unknown[]): number {
      if (typeof data !== "string") return writeBytes(fd, ...partOf(bytesOf(data), rest));
      const [position, encoding] = rest;
      return writeBytes(fd, bytesOf(data, encoding as BufferEncoding), positionOf(position));
    },

    writev(fd: number, buffers: readonly Uint8Array[], position?: number): number {
      return writeBytes(fd, Buffer.concat(buffers.map((each) => bytesOf(each))), positionOf(position));
    },

    readFile(file: unknown, options?: unknown): string | Buffer {
      const { encoding, flag } = optionsOf<ByteOptions>(options);
      const parts: Buffer[] = [];
      withFile(file, flag, undefined, (fd) => {
        for (;;) {
          const part = Buffer.alloc(PART_BYTES);
          const count = own.read(fd, part);
          if (count === 0) return;
          parts.push(part.subarray(0, count));
        }
      });
      const bytes = Buffer.concat(parts);
      return encoding === undefined || encoding === null ? bytes : bytes.toString(encoding);
    },

    writeFile(file: unknown, data: unknown, options?: unknown): void {
      const { encoding, flag, mode, flush } = optionsOf<ByteOptions>(options);
      const bytes = bytesOf(data, encoding);
      withFile(file, flag ?? "w", mode, (fd) => {
        writeBytes(fd, bytes, null);
        if (flush === true) fsync(fd);
      });
    },

    appendFile(file: unknown, data: unknown, options?: unknown): void {
      const given = optionsOf<ByteOptions>(options);
      own.writeFile(file, data, { ...given, flag: given.flag ?? "a" });
    },

    fstat(fd: number, options?: { readonly bigint?: boolean }): unknown {
      return statsOf(files.entryOf(fd, "fstat"), options);
    },

    ftruncate: (fd: number, length = 0): void => files.truncate(fd, length),

    truncate(file: unknown, length = 0): void {
      withFile(file, fsConstants.O_RDWR, undefined, (fd) => files.truncate(fd, length));
    },

    futimes(fd: number, accessed: unknown, modified: unknown): void {
      const times = { accessedMs: timeOf(accessed), modifiedMs: timeOf(modified) };
      instance.machine.disk.files.modify(files.entryOf(fd, "futime"), times);
    },

    fchmod(fd: number, mode: number | string): void {
      instance.machine.disk.files.modify(files.entryOf(fd, "fchmod"), { mode: modeOf(mode, 0) });
    },

    fchown: (fd: number): void => void files.entryOf(fd, "fchown"),
  };

  return own;
}

/** A synchronous fsync blocks the whole simulated machine until the disk has finished. */
function fsyncNow(instance: ProgramInstance, files: OpenFiles, fd: number): void {
  if (instance.isOver) return;
  const entry = files.entryOf(fd, "fsync");
  const { disk } = instance.machine;
  const endSync = disk.files.beginSync(entry);
  if (!disk.files.isStrict || fd <= 2 || entry instanceof Device) {
    endSync(true);
    return;
  }
  const { result, tookUs } = disk.syncNow();
  if (result === "power-cut") throw new MachineStopped(`${instance.machine.id} has lost power`);
  instance.watch.skipTo(instance.watch.now().monoMs + tookUs / 1000);
  endSync(result === "ok");
  if (result === "failed") throw fileError("EIO", "fsync");
  instance.machine.hooks.reaches?.(`${entry.kind} sync`);
}

export async function fsyncLater(instance: ProgramInstance, files: OpenFiles, fd: number): Promise<void> {
  const { disk } = instance.machine;
  const entry = files.entryOf(fd, "fsync");
  const endSync = disk.files.beginSync(entry);
  try {
    await disk.sync();
  } catch {
    endSync(false);
    throw fileError("EIO", "fsync");
  }
  endSync(true);
  instance.machine.hooks.reaches?.(`${entry.kind} sync`);
}

/**
 * Parses the offset, length and position of `read` and `write`, given as an options object or as separate
 * arguments.
 */
function partOf(bytes: Uint8Array, given: readonly unknown[]): [part: Uint8Array, position: number | null] {
  const [first, length, at] = given;
  const range: Range =
    typeof first === "object" && first !== null
      ? first
      : { offset: first as number, length: length as number, position: at as number };
  const offset = range.offset ?? 0;
  const end = offset + (range.length ?? bytes.byteLength - offset);
  if (offset < 0 || end > bytes.byteLength) throw new RangeError('The value of "length" is out of range.');
  const part = new Uint8Array(bytes.buffer, bytes.byteOffset + offset, end - offset);
  return [part, positionOf(range.position)];
}

/** Maps the device paths of the standard streams to their file descriptors. Loggers open these paths. */
const STANDARD_STREAMS: Readonly<Record<string, number>> = {
  "/dev/stdin": 0,
  "/dev/stdout": 1,
  "/dev/stderr": 2,
};

const PART_BYTES = 65_536;

/** A missing or negative position means the current file position, which is represented as null. */
function positionOf(position: unknown): number | null {
  if (typeof position !== "number" && typeof position !== "bigint") return null;
  return position < 0 ? null : Number(position);
}

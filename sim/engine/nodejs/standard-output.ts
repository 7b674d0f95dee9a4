/**
 * Loggers such as pino print with `node:fs`. These substitutes allow that for the standard output and error,
 * and for no other file.
 */
import { FORBIDDEN, type Substitutes } from "../kernel/guard.ts";

const fs = process.getBuiltinModule("node:fs");

type Done = (error: unknown, ...results: unknown[]) => void;

const isStandard = (fd: number): boolean => fd === 1 || fd === 2;

export function standardOutput(nextTick: (done: Done, ...args: unknown[]) => void): Substitutes["functions"] {
  return {
    "fs.writeSync": (fd: number, ...args: unknown[]) =>
      isStandard(fd) ? writeAll(fd, bytesOf(args)) : FORBIDDEN,
    "fs.write"(fd: number, ...args: unknown[]) {
      if (!isStandard(fd)) return FORBIDDEN;
      // Call `done` through `nextTick`. A timer could be dropped when the script ends, and the logger would
      // then wait forever.
      const done = args.pop() as Done;
      return nextTick(done, null, writeAll(fd, bytesOf(args)), args[0]);
    },
    "fs.fsyncSync": (fd: number) => (isStandard(fd) ? undefined : FORBIDDEN),
    "fs.fsync": (fd: number, done: Done) => (isStandard(fd) ? nextTick(done, null) : FORBIDDEN),
  };
}

function bytesOf([data, second, third]: unknown[]): Uint8Array {
  if (typeof data === "string") return Buffer.from(data, third as BufferEncoding | undefined);
  const { buffer, byteOffset, byteLength } = data as ArrayBufferView;
  const range = second instanceof Object ? second : { offset: second ?? 0, length: third ?? undefined };
  const { offset = 0, length = byteLength - offset } = range as { offset?: number; length?: number };
  return new Uint8Array(buffer, byteOffset, byteLength).subarray(offset, offset + length);
}

/** Always reports a complete write, because a full or closed pipe must not change the run. */
function writeAll(fd: number, bytes: Uint8Array): number {
  for (let offset = 0; offset < bytes.length;) {
    try {
      offset += fs.writeSync(fd, bytes, offset);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EAGAIN") break;
    }
  }
  return bytes.length;
}

import type { Console } from "node:console";
import { Writable } from "node:stream";
import { StringDecoder } from "node:string_decoder";
import type { ProgramInstance } from "../program-instance.ts";
import { createConsole } from "./console.ts";

/** Receives the text that a program writes to stdout or stderr. */
export type Output = (stream: "stdout" | "stderr", text: string) => void;

export interface ProgramOutput {
  readonly stdout: Writable;
  readonly stderr: Writable;
  readonly console: Console;
}

/**
 * Creates the program's stdout, stderr and console. Writes are synchronous, as when output is redirected to a
 * file.
 */
export function createOutput(instance: ProgramInstance, output: Output): ProgramOutput {
  const create = (stream: "stdout" | "stderr", fd: number): Writable => {
    // A multi-byte character may be split across two writes.
    const decoder = new StringDecoder("utf8");
    const writable = new Writable({
      decodeStrings: false,
      write(chunk: string | Buffer, encoding, done) {
        const isText = typeof chunk === "string" && /^utf-?8$/i.test(encoding);
        output(stream, isText ? chunk : decoder.write(Buffer.from(chunk as string, encoding)));
        done();
      },
      // Like Node's standard streams, this stream emits `close` when destroyed but stays usable.
      destroy(error, done) {
        done(error);
        (this as Writable & { _undestroy(): void })._undestroy();
      },
    });
    // The legacy `Stream.pipe` does not end a destination that has `_isStdio` set.
    return Object.assign(writable, { fd, _isStdio: true });
  };
  const stdout = create("stdout", 1);
  const stderr = create("stderr", 2);
  const nowMs = (): number => instance.watch.look().monoMs;
  return { stdout, stderr, console: createConsole({ stdout, stderr }, nowMs, (text) => instance.warn(text)) };
}

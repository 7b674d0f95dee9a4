import type { Console } from "node:console";
import { Writable } from "node:stream";
import { StringDecoder } from "node:string_decoder";
import type { ProgramInstance } from "../program-instance.ts";
import { createConsole } from "./console.ts";

/** What a program writes, text or bytes, and where. */
export type Output = (stream: "stdout" | "stderr", text: string) => void;

export interface ProgramOutput {
  readonly stdout: Writable;
  readonly stderr: Writable;
  readonly console: Console;
}

/** Everything is written at once, as to a file. */
export function createOutput(instance: ProgramInstance, output: Output): ProgramOutput {
  const create = (stream: "stdout" | "stderr", fd: number): Writable => {
    // A character may come in two parts.
    const decoder = new StringDecoder("utf8");
    const writable = new Writable({
      decodeStrings: false,
      write(chunk: string | Buffer, encoding, done) {
        const isText = typeof chunk === "string" && /^utf-?8$/i.test(encoding);
        output(stream, isText ? chunk : decoder.write(Buffer.from(chunk as string, encoding)));
        done();
      },
      // It emits `close`, and stays open.
      destroy(error, done) {
        done(error);
        (this as Writable & { _undestroy(): void })._undestroy();
      },
    });
    // Streams of the old kind end no destination with this mark.
    return Object.assign(writable, { fd, _isStdio: true });
  };
  const stdout = create("stdout", 1);
  const stderr = create("stderr", 2);
  const nowMs = (): number => instance.watch.look().monoMs;
  return { stdout, stderr, console: createConsole({ stdout, stderr }, nowMs, (text) => instance.warn(text)) };
}

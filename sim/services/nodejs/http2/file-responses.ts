/**
 * Implements `respondWithFile` and `respondWithFD` on the simulated disk. Node's versions read the real disk
 * from other threads.
 */
import type fs from "node:fs";
import type { OutgoingHttpHeaders, ServerHttp2Stream } from "node:http2";
import { codedError } from "../coded-error.ts";
import { fsOf, type ProgramInstance } from "../program-instance.ts";

interface FileOptions {
  readonly offset?: number;
  readonly length?: number;
  readonly waitForTrailers?: boolean;
  /** Called before the file is sent. It may change the headers, or return false to send nothing. */
  readonly statCheck?: (stats: fs.Stats, headers: OutgoingHttpHeaders, range: object) => unknown;
  readonly onError?: (error: Error) => void;
}

const WITHOUT_BODY: ReadonlySet<number> = new Set([204, 205, 304]);

export function createFileResponses(instance: ProgramInstance, stream: ServerHttp2Stream) {
  const isTooLate = (): boolean => stream.destroyed || stream.closed || stream.headersSent;

  function check(headers: OutgoingHttpHeaders): void {
    // Call `respond` only so that Node throws its usual error.
    if (isTooLate()) stream.respond();
    const status = Number(headers[":status"] ?? 200);
    if (WITHOUT_BODY.has(status) || (stream as { readonly headRequest?: boolean }).headRequest === true) {
      throw codedError(
        "ERR_HTTP2_PAYLOAD_FORBIDDEN",
        `Responses with ${status} status must not have a payload`,
      );
    }
  }

  function send(fd: number, headers: OutgoingHttpHeaders, options: FileOptions, hasLength: boolean): void {
    const { offset = 0, length = -1, statCheck } = options;
    const stats = fsOf(instance).fstatSync(fd);
    if (stats.isDirectory()) throw codedError("ERR_HTTP2_SEND_FILE", "Directories cannot be sent");
    const range = { offset, length };
    if (isTooLate() || statCheck?.call(stream, stats, headers, range) === false || isTooLate()) return;
    const leftBytes = Math.max(0, stats.size - range.offset);
    const body = Buffer.alloc(range.length < 0 ? leftBytes : Math.min(leftBytes, range.length));
    if (body.length > 0) fsOf(instance).readSync(fd, body, 0, body.length, range.offset);
    if (hasLength) headers["content-length"] = body.length;
    stream.respond(headers, options);
    stream.end(body);
  }

  return {
    respondWithFD(file: number | { readonly fd: number }, headers = {}, options: FileOptions = {}): void {
      check(headers);
      try {
        send(typeof file === "number" ? file : file.fd, { ...headers }, options, false);
      } catch (error) {
        stream.destroy(error as Error);
      }
    },
    respondWithFile(path: string, headers = {}, options: FileOptions = {}): void {
      check(headers);
      const { onError = (error) => void stream.destroy(error) } = options;
      fsOf(instance).open(path, "r", (problem, fd) => {
        try {
          if (problem !== null) throw problem;
          send(fd, { ...headers }, options, true);
        } catch (error) {
          onError(error as Error);
        } finally {
          if (problem === null) fsOf(instance).closeSync(fd);
        }
      });
    },
  };
}

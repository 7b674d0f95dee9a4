/** The functions by which `net.Socket` gives text and bytes to a connection. */
import type { Request } from "../internals.ts";
import { NativeStream } from "./native-stream.ts";

export abstract class WritingStream extends NativeStream {
  /** @returns a number when it is done, or the request that waits if it was given none */
  protected abstract override write(request: Request | null, bytes: Uint8Array): number | Request;

  writeBuffer(request: Request | null, bytes: Uint8Array): number | Request {
    // The program may go on to use its buffer once the write has completed.
    return this.write(request, Uint8Array.from(bytes));
  }

  writeUtf8String(request: Request | null, text: string): number | Request {
    return this.write(request, Buffer.from(text, "utf8"));
  }

  writeAsciiString(request: Request | null, text: string): number | Request {
    return this.write(request, Buffer.from(text, "latin1"));
  }

  writeLatin1String(request: Request | null, text: string): number | Request {
    return this.write(request, Buffer.from(text, "latin1"));
  }

  writeUcs2String(request: Request | null, text: string): number | Request {
    return this.write(request, Buffer.from(text, "utf16le"));
  }

  /** @param chunks buffers only, or each followed by its encoding */
  writev(
    request: Request | null,
    chunks: readonly (Uint8Array | string)[],
    areBuffers: boolean,
  ): number | Request {
    return this.write(request, joinChunks(chunks, areBuffers));
  }
}

export function joinChunks(chunks: readonly (Uint8Array | string)[], areBuffers: boolean): Buffer {
  if (areBuffers) return Buffer.concat(chunks as readonly Uint8Array[]);
  const parts: Uint8Array[] = [];
  for (let i = 0; i < chunks.length; i += 2) {
    const chunk = chunks[i] as Uint8Array | string;
    parts.push(typeof chunk === "string" ? Buffer.from(chunk, chunks[i + 1] as BufferEncoding) : chunk);
  }
  return Buffer.concat(parts);
}

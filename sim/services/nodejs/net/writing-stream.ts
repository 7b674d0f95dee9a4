/** The handle methods that `net.Socket` calls to write strings and buffers. */
import type { Request } from "../internals.ts";
import { NativeStream } from "./native-stream.ts";

export abstract class WritingStream extends NativeStream {
  /** @returns a status number, or a new pending request if `request` is null and the write has to wait */
  protected abstract override write(request: Request | null, bytes: Uint8Array): number | Request;

  writeBuffer(request: Request | null, bytes: Uint8Array): number | Request {
    // Copy the bytes, because the program may reuse its buffer once the write has completed.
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

  /** @param chunks only buffers if `areBuffers`, otherwise alternating chunks and encodings */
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

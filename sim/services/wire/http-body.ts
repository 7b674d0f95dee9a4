/** Collects the body of an HTTP message. */
import zlib from "node:zlib";

/**
 * The zlib function for each encoding. These are names rather than imports because older Node versions lack
 * zstd.
 */
const DECOMPRESS: Readonly<Record<string, string>> = {
  gzip: "unzipSync",
  deflate: "unzipSync",
  br: "brotliDecompressSync",
  zstd: "zstdDecompressSync",
};

export class Body {
  length = 0;
  private readonly chunks: Buffer[] = [];
  private readonly bytesMax: number;

  /** @param bytesMax a body longer than this is recorded as empty */
  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
  }

  readonly add = (chunk: unknown, encoding?: unknown): void => {
    if (typeof chunk !== "string" && !(chunk instanceof Uint8Array)) return;
    if ((this.length += chunk.length) > this.bytesMax) return void (this.chunks.length = 0);
    const named = typeof encoding === "string" ? (encoding as BufferEncoding) : undefined;
    // Copy the chunk, because the caller may reuse its memory.
    this.chunks.push(typeof chunk === "string" ? Buffer.from(chunk, named) : Buffer.from(chunk));
  };

  base64(headers: readonly (readonly [string, string])[]): string {
    return this.bytes(headers.find(([name]) => name === "content-encoding")?.[1]).toString("base64");
  }

  bytes(encoding = ""): Buffer {
    const decompress = Reflect.get(zlib, DECOMPRESS[encoding.toLowerCase()] ?? "") as
      typeof zlib.unzipSync | undefined;
    const bytes = Buffer.concat(this.chunks);
    try {
      return decompress?.(bytes, { maxOutputLength: this.bytesMax }) ?? bytes;
    } catch {
      return Buffer.alloc(0);
    }
  }
}

/** Message handling that the HTTP/1.1 and HTTP/2 decoders share. */
import { brotliDecompressSync, constants, unzipSync } from "node:zlib";
import type { CallAnswer } from "../../../engine/contract/call.ts";
import type { Request } from "../../wire/decoder.ts";
import { graphqlAccess } from "../procedure-calls.ts";
import { Body, bytesText, isWord } from "../../wire/values.ts";

const SAFE_METHODS: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS"]);
export const UNPACKED_BYTES_MAX = 16_777_216;

/** A request or response. The method, path and status are stored as pseudo-headers, as in HTTP/2. */
export class HttpMessage {
  readonly body = new Body();
  private readonly fields = new Map<string, string>();

  /** @param list alternating header names and values */
  addHeaders(list: readonly string[]): void {
    for (let at = 0; at < list.length; at += 2) {
      const [name, value] = [String(list[at]).toLowerCase(), String(list[at + 1])];
      const before = name.startsWith(":") ? undefined : this.fields.get(name);
      this.fields.set(name, before === undefined ? value : `${before}\n${value}`);
    }
  }

  get(name: string): string {
    return this.fields.get(name) ?? "";
  }

  get headers(): Record<string, string> {
    const headers: Record<string, string> = {};
    for (const [name, value] of this.fields) if (!name.startsWith(":")) headers[name] = value;
    return headers;
  }
}

export function httpRequest(
  protocol: "http" | "http2",
  message: HttpMessage,
  needsContent: boolean,
): Request {
  const [method, target] = [message.get(":method"), message.get(":path")];
  const [path = ""] = target.split("?");
  const kind = `${method} ${path.replaceAll(/[^/]+/g, (part) => (isWord(part) ? part : ":id"))}`;
  if (!needsContent) return { protocol, kind, summary: kind };
  const body = bodyText(message);
  const host = target.startsWith("/") ? message.get(":authority") || message.get("host") : "";
  const isRead = SAFE_METHODS.has(method) || graphqlAccess(body) === "read";
  return {
    protocol,
    kind,
    summary: `${method} ${host}${target} ${body}`,
    headers: message.headers,
    body,
    access: isRead ? { reads: [path], writes: [] } : { reads: [], writes: [path] },
  };
}

export function httpAnswer(message: HttpMessage, needsContent: boolean): CallAnswer {
  const status = message.get(":status");
  const isError = Number(status) >= 400;
  if (!needsContent) return { status, isError, summary: status };
  const body = bodyText(message);
  return { status, isError, summary: `${status} ${body}`, headers: message.headers, body };
}

const bodyText = (message: HttpMessage): string =>
  bytesText(unpacked(message.body.bytes, message.get("content-encoding")));

/** Decompresses a body, even a truncated one. Returns the input unchanged on failure. */
export function unpacked(bytes: Buffer, encoding: string): Buffer {
  const maxOutputLength = UNPACKED_BYTES_MAX;
  try {
    if (encoding === "br")
      return brotliDecompressSync(bytes, { maxOutputLength, finishFlush: constants.BROTLI_OPERATION_FLUSH });
    if (encoding !== "gzip" && encoding !== "deflate") return bytes;
    return unzipSync(bytes, { maxOutputLength, finishFlush: constants.Z_SYNC_FLUSH });
  } catch {
    return bytes;
  }
}

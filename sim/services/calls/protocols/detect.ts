import type { Decoder, Side } from "../../wire/decoder.ts";
import { decodeHttp1 } from "./http1.ts";
import { decodeHttp2 } from "./http2.ts";
import { databaseDecoderOf } from "../../databases/registry/decoders.ts";

/**
 * The type, flags and stream id of the SETTINGS frame, which an HTTP/2 server may send before the client
 * writes.
 */
const SETTINGS = "\x04\0\0\0\0\0";

/**
 * Chooses the decoder from the first write on a connection. Ports are ignored, because programs can listen on
 * any port.
 */
export function detect(side: Side, bytes: Buffer): Decoder | null {
  const text = bytes.toString("latin1", 0, 65_536);
  if (side === "server" ? text.startsWith(SETTINGS, 3) : text.startsWith("PRI * HTTP/2")) return decodeHttp2;
  if (side === "client" && /^[A-Z-]+ \S+ HTTP\/1/.test(text)) return decodeHttp1;
  return databaseDecoderOf(side, bytes) ?? null;
}

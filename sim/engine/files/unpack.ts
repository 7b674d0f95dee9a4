import { pipeline } from "node:stream";
import { createGunzip } from "node:zlib";
import { type Bytes, isGzip, TextError } from "@phyxius/text";

/**
 * Streams the bytes of a file. A gzip file is decompressed, whatever its name.
 *
 * @throws TextError if the file cannot be decompressed
 */
export async function* unpack(bytes: Bytes): AsyncGenerator<Uint8Array> {
  const pieces = piecesOf(bytes);
  let beginning: Uint8Array = new Uint8Array();
  while (beginning.length < 2) {
    const next = await pieces.next();
    if (next.done === true) break;
    beginning = beginning.length === 0 ? next.value : Buffer.concat([beginning, next.value]);
  }
  async function* all(): AsyncGenerator<Uint8Array> {
    yield beginning;
    yield* pieces;
  }
  if (!isGzip(beginning)) return yield* all();
  try {
    // The callback can ignore errors, because an error at either end of the pipeline is also thrown by the
    // iteration.
    yield* pipeline(all(), createGunzip(), () => undefined) as AsyncIterable<Uint8Array>;
  } catch (error) {
    const { code = "" } = error as NodeJS.ErrnoException;
    if (code === "Z_BUF_ERROR") throw new TextError(null, "cut off: its end is missing; copy it again");
    if (code.startsWith("Z_")) throw new TextError(null, "damaged (gzip cannot unpack it): copy it again");
    throw error;
  }
}

async function* piecesOf(bytes: Bytes): AsyncGenerator<Uint8Array> {
  yield* bytes;
}

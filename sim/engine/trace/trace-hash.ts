import { createHash } from "node:crypto";
import type { TraceEvent, TraceSink } from "../kernel/trace-sink.ts";
import { createPieceWriter, type LinePiece } from "./canonical-line.ts";
import { createRemarkFilter } from "./without-remarks.ts";

/**
 * The number of pieces to batch, about 64 KiB of text. With smaller batches, the calls to `update` cost more
 * than the hashing.
 */
const CHUNK_PIECES = 4096;

export interface TraceHash extends TraceSink {
  /**
   * Ends the hash and returns it: SHA-256 of the canonical lines, each ended by a newline, in hexadecimal.
   */
  digest(): string;
}

export function createTraceHash(): TraceHash {
  const hash = createHash("sha256");
  const write = createPieceWriter();
  const filter = createRemarkFilter();
  let pieces: LinePiece[] = [];
  function flush(): void {
    hash.update(pieces.join(""));
    pieces = [];
  }
  return {
    event(given: TraceEvent) {
      const event = filter(given);
      if (event === null) return;
      write(event, pieces);
      pieces.push("\n");
      if (pieces.length >= CHUNK_PIECES) flush();
    },
    digest() {
      flush();
      return hash.digest("hex");
    },
  };
}

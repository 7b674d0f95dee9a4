/** Frames as TCP brings them to a node: each is a part of what has arrived, with other bytes before and behind it. */
import type { NetworkPort } from "../../engine/world/machines/machine-env.ts";

const BEFORE = 3;
const BEHIND = 5;
const OTHER_BYTE = 0xa5;
/** Small frames share a chunk of this size. Memory of its own for each one would take longer than to read it. */
const CHUNK_BYTES = 4096;

export function withInnerFrames(network: NetworkPort): NetworkPort {
  let chunk = new Uint8Array();
  let used = 0;

  function inChunk(frame: Uint8Array): Uint8Array {
    const length = BEFORE + frame.length + BEHIND;
    if (used + length > chunk.length) {
      chunk = new Uint8Array(Math.max(length, CHUNK_BYTES)).fill(OTHER_BYTE);
      used = 0;
    }
    const start = used + BEFORE;
    used += length;
    chunk.set(frame, start);
    return chunk.subarray(start, start + frame.length);
  }

  return {
    self: network.self,
    peers: network.peers,
    send: (to, frame) => network.send(to, frame),
    onFrame: (receive) => network.onFrame((from, frame) => receive(from, inChunk(frame))),
    onReset: (callback) => network.onReset(callback),
  };
}

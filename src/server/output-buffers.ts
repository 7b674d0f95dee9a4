/**
 * Bounds the memory of the output that all clients together have not read yet.
 *
 * Above the limit, clients that have stopped reading are disconnected. Recognizing them takes a moment, and
 * clients that do read may request many long values at once. So a burst may exceed the limit, up to a ceiling
 * at which clients are disconnected without delay. Equal chunks are kept only once, and the ceiling allows
 * for one copy of every stored value.
 */
import { type Clock, inBackground, ms, type TimerHandle } from "@phyxius/clock";

/** A piece of queued output, which several clients may share. */
export interface Chunk {
  readonly bytes: Buffer;
  /** Null for a chunk that is too short to be worth sharing. */
  readonly fingerprint: string | null;
  holders: number;
}

/** A client whose socket accepts no more output for now. */
export interface BlockedClient {
  /** The implementation must release the client's chunks and call `OutputBuffers.unblock`. */
  disconnect(): void;
}

export const OUTPUT_BYTES_MAX = 67_108_864;
/**
 * A client counts as not reading after four idle ticks. A single long timer would also fire if this node
 * itself had stalled.
 */
const TICK_MS = ms(500);
const IDLE_TICKS_MAX = 4;
const SHARED_BYTES_MIN = 16_384;
/** The approximate size of the objects around a chunk's bytes. */
const CHUNK_OVERHEAD_BYTES = 256;
const SAMPLE_BYTES = 64;

export class OutputBuffers {
  /** The memory in use: all chunks, and the write buffers of blocked sockets. */
  bytes = 0;
  /** The limit on `bytes`, or 0 for no limit. */
  readonly bytesMax: number;
  private readonly clock: Clock;
  private readonly storedBytes: () => number;
  private readonly shared = new Map<string, Chunk>();
  /** The client that has read nothing for the longest time comes first. */
  private readonly blocked = new Map<BlockedClient, { socketBytes: number; sinceTick: number }>();
  private ticks = 0;
  private timer: TimerHandle | null = null;

  constructor(clock: Clock, bytesMax: number, storedBytes: () => number) {
    this.clock = clock;
    this.bytesMax = bytesMax;
    this.storedBytes = storedBytes;
  }

  /** Counts the bytes until the returned chunk is released. */
  hold(bytes: Buffer): Chunk {
    const fingerprint = bytes.length < SHARED_BYTES_MIN ? null : fingerprintOf(bytes);
    const known = fingerprint === null ? undefined : this.shared.get(fingerprint);
    if (known?.bytes.equals(bytes) === true) {
      known.holders++;
      return known;
    }
    const chunk = { bytes: withOwnMemory(bytes), fingerprint, holders: 1 };
    if (fingerprint !== null) this.shared.set(fingerprint, chunk);
    this.bytes += bytes.length + CHUNK_OVERHEAD_BYTES;
    return chunk;
  }

  release(chunk: Chunk): void {
    if (--chunk.holders > 0) return;
    const { bytes, fingerprint } = chunk;
    if (fingerprint !== null && this.shared.get(fingerprint) === chunk) this.shared.delete(fingerprint);
    this.bytes -= bytes.length + CHUNK_OVERHEAD_BYTES;
  }

  block(client: BlockedClient, socketBytes: number): void {
    this.blocked.set(client, { socketBytes, sinceTick: this.ticks });
    this.bytes += socketBytes;
  }

  unblock(client: BlockedClient): void {
    this.bytes -= this.blocked.get(client)?.socketBytes ?? 0;
    this.blocked.delete(client);
    if (this.blocked.size === 0) this.stopTimer();
  }

  /** Disconnects clients if the output is over the limit. Call it whenever the output has grown. */
  enforceLimit(): void {
    const { bytesMax, blocked } = this;
    if (bytesMax === 0 || this.bytes <= bytesMax) return;
    this.timer ??= inBackground(this.clock).interval(TICK_MS, () => this.tick());
    const ceilingBytes = bytesMax + Math.max(bytesMax, this.storedBytes());
    for (const [client, { sinceTick }] of blocked) {
      const hasStopped = this.ticks - sinceTick >= IDLE_TICKS_MAX;
      // The last remaining client may exceed the hard limit, or a very long reply could never be read.
      const mustGo = hasStopped ? this.bytes > bytesMax : this.bytes > ceilingBytes && blocked.size > 1;
      if (!mustGo) return;
      client.disconnect();
    }
  }

  private tick(): void {
    this.ticks++;
    this.enforceLimit();
    if (this.bytes <= this.bytesMax) this.stopTimer();
  }

  private stopTimer(): void {
    this.timer?.cancel();
    this.timer = null;
  }
}

/**
 * Returns a key for finding equal chunks, from samples of the start, the middle and the end. A collision only
 * prevents sharing.
 */
function fingerprintOf(bytes: Buffer): string {
  const { length } = bytes;
  const sample = (start: number): string => bytes.toString("latin1", start, start + SAMPLE_BYTES);
  return `${length} ${sample(0)}${sample(length >>> 1)}${sample(length - SAMPLE_BYTES)}`;
}

/** A short buffer is a view of Node's buffer pool, and would keep a whole block of that pool alive. */
function withOwnMemory(bytes: Buffer): Buffer {
  return bytes.length === bytes.buffer.byteLength ? bytes : Buffer.from(new Uint8Array(bytes).buffer);
}

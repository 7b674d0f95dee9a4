/**
 * Bounds the memory of the input of all clients together: unfinished requests, pipelines, open transactions,
 * watched keys and subscriptions.
 *
 * Above the limit, the server stops reading from clients that hold much input. One of them at a time may
 * finish its request, so many large uploads take turns instead of failing. If that client does not advance,
 * waiting would never end, and clients are disconnected. Above a ceiling, they are disconnected without
 * delay.
 */
import { type Clock, inBackground, ms, type TimerHandle } from "@phyxius/clock";

export interface InputClient {
  /** Whether the client has authenticated, or needs no password. */
  readonly isTrusted: boolean;
  /** Whether the client is waiting for the server to finish requests that it has sent completely. */
  readonly isBeingServed: boolean;
  /** Whether the client must send more before its request or transaction can run. */
  readonly isUploading: boolean;
  readonly isDisconnected: boolean;
  /**
   * The implementation must call `InputBuffers.update`, and then pause or resume the socket according to
   * `isThrottled`.
   */
  regulate(): void;
  /** The implementation must close the connection and call `InputBuffers.update`. */
  evict(): void;
}

export const INPUT_BYTES_MAX = 67_108_864;
/**
 * A client whose input is no larger than this is neither counted nor delayed, so that ordinary commands need
 * not wait for large uploads.
 */
export const UNCOUNTED_BYTES_MAX = 8192;
/** Node.js reads about this much more from a socket after it was paused. */
const READ_AHEAD_BYTES = 65_536;
/**
 * Input counts as stalled after four idle ticks. A single long timer would also fire if this node itself had
 * stalled.
 */
const TICK_MS = ms(500);
const IDLE_TICKS_MAX = 4;
/** An upload that grows by less than this within `IDLE_TICKS_MAX` ticks counts as stalled. */
const PROGRESS_BYTES_MIN = 1_048_576;
/** With each consecutive stall, the number of clients to disconnect is multiplied by this factor. */
const ESCALATION = 8;

export class InputBuffers {
  bytes = 0;
  /** The limit on `bytes`, or 0 for no limit. */
  readonly bytesMax: number;
  private readonly ceilingBytes: number;
  private readonly clock: Clock;
  /**
   * The bytes of input that each client holds, ordered so that the client that has gone longest without
   * finishing a request comes first.
   */
  private readonly held = new Map<InputClient, number>();
  /** The throttled clients, in order of arrival. Only the first one may read. */
  private readonly queue = new Set<InputClient>();
  /** How much the first client of the queue held when it last made progress. */
  private progressBytes = 0;
  private idleTicks = 0;
  private evictionsMax = 1;
  private isEvicting = false;
  private timer: TimerHandle | null = null;

  /**
   * @param commandBytesMax the size of the longest allowed command. The hard memory limit is at least this
   * much above `bytesMax`.
   */
  constructor(clock: Clock, bytesMax: number, commandBytesMax: number) {
    this.clock = clock;
    this.bytesMax = bytesMax;
    this.ceilingBytes = bytesMax + Math.max(bytesMax, commandBytesMax);
  }

  /**
   * Records how much input a client holds now. This may evict or resume any client.
   * @param hasFinished whether the client has completed a request or transaction since the last call, which
   * ends its turn
   */
  update(client: InputClient, bytes: number, hasFinished: boolean): void {
    const first = this.first;
    const counted = bytes > UNCOUNTED_BYTES_MAX ? bytes + (client.isDisconnected ? 0 : READ_AHEAD_BYTES) : 0;
    this.bytes += counted - (this.held.get(client) ?? 0);
    if (counted === 0 || hasFinished) this.held.delete(client);
    if (counted > 0) this.held.set(client, counted);
    if (client === first && hasFinished) this.evictionsMax = 1;
    if (this.bytesMax === 0 || this.bytes <= this.bytesMax) return this.resumeAll();

    this.timer ??= inBackground(this.clock).interval(TICK_MS, () => this.tick());
    const needsTurn = counted > 0 && !client.isDisconnected && (client.isUploading || client.isBeingServed);
    if (!needsTurn || hasFinished) this.queue.delete(client);
    if (needsTurn) this.queue.add(client);
    if (this.first !== first || (client === first && hasFinished)) {
      this.noteProgress();
      if (this.first !== client) this.first?.regulate();
    }
    if (counted > 0 && !client.isTrusted && !client.isDisconnected) client.evict();
    else if (this.bytes > this.ceilingBytes) this.evict(this.largestFirst(), this.ceilingBytes);
  }

  isThrottled(client: InputClient): boolean {
    return this.queue.has(client) && (client !== this.first || client.isBeingServed);
  }

  private get first(): InputClient | undefined {
    return this.queue.size === 0 ? undefined : this.queue.values().next().value;
  }

  private get firstBytes(): number {
    const { first } = this;
    return first === undefined ? 0 : (this.held.get(first) ?? 0);
  }

  private resumeAll(): void {
    if (this.bytes < this.bytesMax / 4) this.evictionsMax = 1;
    if (this.timer === null) return;
    this.timer.cancel();
    this.timer = null;
    this.idleTicks = 0;
    const throttled = [...this.queue];
    this.queue.clear();
    for (const client of throttled) client.regulate();
  }

  private noteProgress(): void {
    this.idleTicks = 0;
    this.progressBytes = this.firstBytes;
  }

  private tick(): void {
    const { first } = this;
    const hasAdvanced = this.firstBytes - this.progressBytes >= PROGRESS_BYTES_MIN;
    if (hasAdvanced || first?.isBeingServed === true) return this.noteProgress();
    // If only one client holds input, it delays nobody, so never disconnect it for being slow.
    if (++this.idleTicks < IDLE_TICKS_MAX || this.held.size === 1) return;
    // It is unknown whether a paused upload has stalled. Disconnect the oldest first, not the largest,
    // because a healthy upload soon becomes the largest.
    const uploads = [...this.held.keys()].filter((client) => client.isUploading && !client.isDisconnected);
    const suspects = new Set([...(first === undefined ? [] : [first, ...uploads]), ...this.largestFirst()]);
    const victims = [...suspects].filter((client) => !client.isBeingServed).slice(0, this.evictionsMax);
    this.evictionsMax = Math.min(this.held.size, this.evictionsMax * ESCALATION);
    // Disconnect clients until the input is at half the limit, because stalled uploads that resume would
    // immediately refill a small gap.
    this.evict(victims, first === undefined ? this.bytesMax : this.bytesMax / 2);
    this.noteProgress();
  }

  private largestFirst(): InputClient[] {
    if (this.isEvicting) return [];
    const connected = [...this.held].filter(([client]) => !client.isDisconnected);
    return connected.sort(([, one], [, other]) => other - one).map(([client]) => client);
  }

  private evict(clients: readonly InputClient[], targetBytes: number): void {
    if (clients.length === 0) return;
    this.isEvicting = true;
    for (const client of clients) if (this.bytes > targetBytes) client.evict();
    this.isEvicting = false;
  }
}

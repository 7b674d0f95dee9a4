import { type Clock, ms } from "@phyxius/clock";
import type { FrameStream } from "./frame-stream.ts";
import { FRAME } from "./frames.ts";
import { LongFrames, PART_BYTES, sendMessage } from "./long-frames.ts";

/** How often links are looked after. */
export const TICK_MS = ms(500);
/** After so many ticks in which nothing came, the other side is asked whether it is there. */
const ASK_TICKS = 2;
/** And after so many the connection counts as dead. So long messages need 16 KiB a second. */
const DEAD_TICKS = 8;
/** A peer that has been sent nothing for so many ticks has asked by then, and its question waits behind its messages. */
const MUTE_TICKS = 4;
/** A node that has not answered by then is no more. */
const PROBE_TICKS = 3;
/** A peer may have as many frames of the greatest length waiting for it. */
const WAITING_FRAMES_MAX = 4;

/** In a millisecond so much arrives at least, or the connection counts as dead. */
const BYTES_PER_MS_MIN = PART_BYTES / (DEAD_TICKS * TICK_MS);

const NO_BYTES = new Uint8Array(0);

export interface LinkHandlers {
  readonly onMessage: (message: Uint8Array) => void;
  readonly onNotice: (notice: Uint8Array) => void;
  readonly onClose: () => void;
}

/** The connection to one node that belongs to the cluster. */
export class Link {
  readonly peer: string;
  readonly life: number;
  readonly stream: FrameStream;
  /** In the order of things. */
  readonly madeAt: number;
  private readonly clock: Clock;
  private readonly waitingBytesMax: number;
  /** Of long messages that were sent: when, by the monotonic clock, and which ping came after each. */
  private readonly sent = new WeakMap<Uint8Array, { readonly atMs: number; readonly ping: number }>();
  /** What was sent while a long message arrived, and which ping is the first after it. */
  private readonly asked = new WeakMap<Uint8Array, number>();
  private pings = 0;
  private pongs = 0;
  private readonly longFrames: LongFrames;
  private quietTicks = 0;
  private muteTicks = 0;
  private probes: { ticks: number; readonly end: (isAlive: boolean) => void }[] = [];
  private onClose: () => void = () => {};

  constructor(
    clock: Clock,
    { name: peer, life }: { readonly name: string; readonly life: number },
    stream: FrameStream,
    madeAt: number,
    frameBytesMax: number,
  ) {
    this.clock = clock;
    this.peer = peer;
    this.life = life;
    this.stream = stream;
    this.longFrames = new LongFrames(stream);
    this.madeAt = madeAt;
    this.waitingBytesMax = WAITING_FRAMES_MAX * frameBytesMax;
  }

  open({ onMessage, onNotice, onClose }: LinkHandlers): void {
    this.onClose = onClose;
    this.stream.onFrame = (kind, body) => {
      this.quietTicks = 0;
      this.longFrames.noteFrame(kind, body);
      if (kind === FRAME.message) onMessage(body);
      else if (kind === FRAME.notice) onNotice(body);
      else if (kind === FRAME.ping) this.stream.send(FRAME.pong, NO_BYTES);
      else if (kind === FRAME.pong) {
        this.pongs++;
        this.endProbes(true);
      }
    };
    this.stream.onClose = () => this.end();
  }

  /** Lost if too much waits already: a slow peer costs no more memory than that. */
  send(message: Uint8Array): void {
    if (this.stream.waitingBytes > this.waitingBytesMax) return;
    if (this.isBeingTaken(message) || this.isBeingAnswered(message)) return;
    sendMessage(this.stream, message);
    if (message.length <= PART_BYTES) return;
    this.ping();
    this.sent.set(message, { atMs: this.clock.now().monoMs, ping: this.pings });
  }

  /**
   * Nothing is lost on a connection. Whoever sends a long message again before the peer has read it keeps the peer from reading
   * anything else. The peer answers a ping when it has read what came before. Should an answer be damaged, time decides.
   */
  private isBeingTaken(message: Uint8Array): boolean {
    const sent = message.length > PART_BYTES ? this.sent.get(message) : undefined;
    if (sent === undefined || this.pongs >= sent.ping) return false;
    return this.clock.now().monoMs - sent.atMs < message.length / BYTES_PER_MS_MIN;
  }

  /**
   * A long message that arrives may be the answer, or be in front of it. Whoever asks again meanwhile is sent the same answer again,
   * and all that follows has to wait for it. When a later ping is answered, the answer was not among what waited.
   */
  private isBeingAnswered(message: Uint8Array): boolean {
    if (!this.longFrames.isArriving) return false;
    const ping = this.asked.get(message) ?? 0;
    if (this.pongs >= ping) {
      this.asked.set(message, this.pings + 1);
      return false;
    }
    if (this.pings < ping) this.ping();
    return true;
  }

  /** Finds out whether anybody is there. */
  probe(end: (isAlive: boolean) => void): void {
    this.probes.push({ ticks: 0, end });
    this.ping();
  }

  private ping(): void {
    this.pings++;
    this.stream.send(FRAME.ping, NO_BYTES);
  }

  tick(): void {
    this.muteTicks = this.stream.hasSentAgain() ? 0 : this.muteTicks + 1;
    if (this.longFrames.hasNewPart()) {
      this.quietTicks = 0;
      // The peer must hear something meanwhile, too.
      this.ping();
      return;
    }
    this.quietTicks++;
    if (this.quietTicks >= DEAD_TICKS || this.probes.some((probe) => ++probe.ticks > PROBE_TICKS))
      this.close();
    else if (this.quietTicks >= ASK_TICKS || this.muteTicks >= MUTE_TICKS) this.ping();
  }

  close(): void {
    this.stream.close();
    this.end();
  }

  private end(): void {
    const { onClose } = this;
    this.onClose = () => {};
    onClose();
    this.endProbes(false);
  }

  private endProbes(isAlive: boolean): void {
    const { probes } = this;
    this.probes = [];
    for (const { end } of probes) end(isAlive);
  }
}

import { type Clock, inBackground, type TimerHandle } from "@phyxius/clock";
import { after } from "../base/timers.ts";
import type { FrameStream } from "./frame-stream.ts";
import { FRAME } from "./frames.ts";
import type { Identity, RefusalCode } from "./identity.ts";
import { readText, type ControlMessage, sendGreeting } from "./control-messages.ts";

/**
 * The timeout for the whole handshake, which bounds the cost of a peer that accepts a connection and never
 * responds.
 */
const GREETING_MS = 3000;

/** Sends and receives the messages of one handshake in turn, under a timeout. */
export class HandshakeExchange {
  private readonly stream: FrameStream;
  private readonly clock: Clock;
  private readonly onFailed: (code: RefusalCode, why: string) => void;
  private readonly limit: TimerHandle;
  /** The wall-clock time at which this side last sent a message. */
  private sentMs = 0;

  constructor(stream: FrameStream, clock: Clock, onFailed: (code: RefusalCode, why: string) => void) {
    this.stream = stream;
    this.clock = clock;
    this.onFailed = onFailed;
    this.limit = after(inBackground(clock), GREETING_MS, () =>
      this.fail("accepts calls and does not answer", "no-answer"),
    );
    const onClose: typeof stream.onClose = (problem) => {
      this.over();
      onFailed("no-answer", problem === null ? "ends the connection at once" : "breaks the connection off");
    };
    stream.onClose = onClose;
  }

  send(said: string[], what: ControlMessage): void {
    const text = JSON.stringify(what);
    said.push(text);
    this.sentMs = this.clock.now().wallMs;
    sendGreeting(this.stream, text);
  }

  /**
   * Waits for the next message, and appends it to the transcript.
   * @param take receives the message, and the transcript before it
   */
  receive(said: string[], take: (what: ControlMessage, before: readonly string[]) => void): void {
    const onFrame: typeof this.stream.onFrame = (kind, body) => {
      this.stream.onFrame = ignore;
      const before = [...said];
      const text = kind === FRAME.greeting ? readText(body) : null;
      if (text === null) {
        this.fail("does not speak as a node of a cache");
        return;
      }
      said.push(text.text);
      take(text.said, before);
    };
    this.stream.onFrame = onFrame;
  }

  fail(why: string, code: RefusalCode = "no-greeting"): void {
    this.over();
    this.stream.close();
    this.onFailed(code, why);
  }

  /**
   * Returns a lower bound on how far the peer's clock is ahead (negative if behind). The peer took its
   * timestamp between this node's last message and now.
   */
  aheadOf({ wallMs }: Identity): number {
    const [least, most] = [wallMs - this.clock.now().wallMs, wallMs - this.sentMs];
    return least > 0 ? least : Math.min(0, most);
  }

  /** Ends the handshake by cancelling its timeout and its close handler. */
  over(): void {
    this.limit.cancel();
    this.stream.onClose = ignore;
  }

  /**
   * Closes the connection gracefully, and destroys it if the peer does not read the final message in time.
   */
  endSoon(): void {
    const { stream, clock } = this;
    stream.end();
    after(inBackground(clock), GREETING_MS, () => stream.connection.destroy());
  }
}

function ignore(): void {}

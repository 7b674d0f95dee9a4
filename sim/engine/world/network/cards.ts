import type { Kernel } from "../../kernel/kernel.ts";
import type { Link } from "./link.ts";

/** A card drops messages while its queue takes longer than this to drain. */
const BACKLOG_US_MAX = 1_000_000;

/**
 * The machines' network cards. All links of a machine share one queue for sending and one for receiving. The
 * receiver takes bytes in while the sender still transmits, so idle cards charge a message's size only once.
 */
export class Cards {
  private readonly kernel: Kernel;
  private readonly usPerByte: number;
  /** When each queue will be empty, by the machine's lane. */
  private readonly sentUs: number[] = [];
  private readonly receivedUs: number[] = [];
  /** How long each machine's card has been busy so far, indexed by the machine's lane. */
  readonly usedUs = { sending: [] as number[], receiving: [] as number[] };

  constructor(kernel: Kernel, bytesPerSecond: number) {
    this.kernel = kernel;
    this.usPerByte = 1_000_000 / bytesPerSecond;
  }

  isFull({ from, to }: Link): boolean {
    const emptyUs = Math.max(this.sentUs[from.lane] ?? 0, this.receivedUs[to.lane] ?? 0);
    return from !== to && emptyUs - this.kernel.nowUs > BACKLOG_US_MAX;
  }

  /** Queues bytes at the sender, and returns when the last of them leaves. */
  send({ from }: Link, bytes: number): number {
    this.usedUs.sending[from.lane] = (this.usedUs.sending[from.lane] ?? 0) + bytes * this.usPerByte;
    const startUs = Math.max(this.kernel.nowUs, this.sentUs[from.lane] ?? 0);
    return Math.ceil((this.sentUs[from.lane] = startUs + bytes * this.usPerByte));
  }

  /** Queues bytes that an idle card would have received by now, and returns when the receiver has them. */
  receive({ to }: Link, bytes: number): number {
    this.usedUs.receiving[to.lane] = (this.usedUs.receiving[to.lane] ?? 0) + bytes * this.usPerByte;
    const endUs = (this.receivedUs[to.lane] ?? 0) + bytes * this.usPerByte;
    return Math.ceil((this.receivedUs[to.lane] = Math.max(this.kernel.nowUs, endUs)));
  }
}

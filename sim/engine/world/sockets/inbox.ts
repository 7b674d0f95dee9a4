import type { Cause } from "../../kernel/cause.ts";
import type { Kernel } from "../../kernel/kernel.ts";
import { mixInt } from "../../kernel/mix.ts";
import { countOf, isCounted } from "./counted-bytes.ts";
import { joined } from "./in-order.ts";
import type { SocketProblem } from "./port.ts";

/** An event that the operating system reports to its program: data, the end of the stream, or an error. */
export type Item =
  | { readonly kind: "bytes"; readonly bytes: Uint8Array }
  | { readonly kind: "end" }
  | { readonly kind: "problem"; readonly problem: SocketProblem };

interface Waiting {
  readonly item: Item;
  readonly cause: Cause;
}

export interface InboxOptions {
  readonly lane: number;
  readonly enter: (work: () => void) => void;
  readonly read: (item: Item) => void;
  /** The rate at which the program reads, or Infinity if no fault limits it. */
  readonly bytesPerSecond: () => number;
  readonly mergesReads: boolean;
}

/** The most bytes that a program reads at a time while a fault limits its read rate. */
const SLOW_BYTES = 4096;

/**
 * The data and socket events that a program has not read yet. Each item keeps the `Cause` under which it was
 * sent, however long it waits.
 */
export class Inbox {
  private readonly kernel: Kernel;
  private readonly options: InboxOptions;
  private waiting: Waiting[] = [];
  isReading = false;
  /** Whether a read of the first item is already scheduled. */
  private hasTurn = false;

  constructor(kernel: Kernel, options: InboxOptions) {
    this.kernel = kernel;
    this.options = options;
  }

  get hasBytes(): boolean {
    return this.waiting.some(({ item }) => item.kind === "bytes");
  }

  put(item: Item): void {
    this.waiting.push({ item, cause: this.kernel.cause });
    if (this.hasTurn || !this.isReading) return;
    if (this.options.mergesReads || this.waiting.length > 1 || this.busyUs(item) > 0) this.turnLater();
    else {
      this.hasTurn = true;
      this.options.enter(() => this.turn());
    }
  }

  pause(): void {
    this.isReading = false;
  }

  resume(): void {
    this.isReading = true;
    if (!this.hasTurn && this.waiting.length > 0) this.turnLater();
  }

  clear(): void {
    this.waiting = [];
  }

  private turnLater(): void {
    const { kernel, options } = this;
    const { item, cause } = this.waiting[0] as Waiting;
    this.hasTurn = true;
    const dueUs = kernel.nowUs + this.busyUs(item);
    // A merged read comes last, so that it includes everything that arrives at this instant, as when a hold
    // ends.
    const tie = options.mergesReads ? Number.MAX_SAFE_INTEGER : mixInt(options.lane, dueUs);
    kernel.schedule(dueUs, tie, options.lane, cause, () => options.enter(() => this.turn()));
  }

  private turn(): void {
    this.hasTurn = false;
    const item = this.isReading ? this.take() : null;
    if (item === null) return;
    this.options.read(item);
    if (this.isReading && !this.hasTurn && this.waiting.length > 0) this.turnLater();
  }

  /** Takes what the program reads next: all data that has arrived, or the next part for a slow program. */
  private take(): Item | null {
    const first = this.waiting.shift();
    if (first === undefined) return null;
    const { cause } = first;
    let { item } = first;
    while (this.options.mergesReads && item.kind === "bytes" && this.busyUs(item) === 0) {
      const next = this.waiting[0]?.item;
      if (next?.kind !== "bytes") break;
      item = { kind: "bytes", bytes: joined(item.bytes, next.bytes) };
      this.waiting.shift();
    }
    if (item.kind !== "bytes" || item.bytes.length <= SLOW_BYTES || isCounted(item.bytes)) return item;
    if (this.options.bytesPerSecond() === Infinity) return item;
    this.waiting.unshift({ item: { kind: "bytes", bytes: item.bytes.subarray(SLOW_BYTES) }, cause });
    return { kind: "bytes", bytes: item.bytes.subarray(0, SLOW_BYTES) };
  }

  private busyUs(item: Item): number {
    if (item.kind !== "bytes") return 0;
    return Math.ceil((Math.min(countOf(item.bytes), SLOW_BYTES) * 1_000_000) / this.options.bytesPerSecond());
  }
}

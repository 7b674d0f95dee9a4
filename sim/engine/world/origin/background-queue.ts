/**
 * Models the origin database's queue under all of its traffic, for runs that simulate only a sample of the
 * requests in detail. It follows the rules of `origin.ts`, but a query is only a few numbers and needs no
 * kernel event, so millions of them are cheap.
 */
import type { Draw } from "../../kernel/draw.ts";
import { finalize, mixInt } from "../../kernel/mix.ts";
import { latencySampler } from "../network/latency.ts";
import type { OriginSettings } from "./origin-settings.ts";

/**
 * A Poisson stream of queries, of which `impatientShare` are abandoned by their callers after `patienceUs`.
 */
export interface BackgroundLoad {
  readonly perUs: number;
  readonly impatientShare: number;
  readonly patienceUs: number;
}

type RunningQuery = Record<"endUs" | "doneUs" | "givenUpUs", number>;

export class BackgroundQueue {
  /**
   * How many queries have entered the queue. `leftCount` is how many have left it, because they were started
   * or dropped.
   */
  enteredCount = 0;
  leftCount = 0;
  /**
   * The latest queue position at which a worker was free. A fully simulated query that waits at this position
   * or an earlier one can start.
   */
  reachedCount = 0;
  private readonly settings: OriginSettings;
  private readonly serviceMs: (quantile: number) => number;
  private readonly seed: number;
  private drawnCount = 0;
  private load: BackgroundLoad = { perUs: 0, impatientShare: 0, patienceUs: 0 };
  private nowUs = 0;
  private arrivalUs = Infinity;
  private slowdown = 1;
  private isDown = false;
  /** The running queries, sorted so that the one that ends first is last. */
  private running: RunningQuery[] = [];
  /**
   * When the caller of each waiting query gives up. The first element is for queue position `firstListed`.
   */
  private givenUpUs: number[] = [];
  private firstListed = 0;

  constructor(settings: OriginSettings, draw: Draw) {
    this.settings = settings;
    this.serviceMs = latencySampler(settings.serviceTime);
    this.seed = draw.int("background", 0, 0x7fffffff);
  }

  levels(): { running: number; queued: number } {
    return { running: this.running.length, queued: this.enteredCount - this.leftCount };
  }

  private hasFreeWorker(): boolean {
    return this.running.length < this.settings.concurrency;
  }

  isFull(): boolean {
    return (
      !this.hasFreeWorker() && this.enteredCount - this.leftCount >= (this.settings.queueMax ?? Infinity)
    );
  }

  nextEndUs(): number {
    return this.running.at(-1)?.endUs ?? Infinity;
  }

  setLoad(load: BackgroundLoad): void {
    this.load = load;
    this.drawArrival();
  }

  setSlowdown(factor: number): void {
    const slowdown = Math.min(factor, HANG_SLOWDOWN);
    for (const { doneUs, givenUpUs } of this.running.splice(0))
      this.occupyWorker(this.nowUs + ((doneUs - this.nowUs) * slowdown) / this.slowdown, givenUpUs);
    this.slowdown = slowdown;
  }

  setDown(isDown: boolean): void {
    this.isDown = isDown;
    if (!isDown) return;
    this.running = [];
    this.reachedCount = this.leftCount = this.enteredCount;
  }

  advance(untilUs: number): void {
    for (;;) {
      const endUs = this.nextEndUs();
      if (Math.min(endUs, this.arrivalUs) > untilUs) break;
      this.nowUs = Math.min(endUs, this.arrivalUs);
      if (endUs === this.nowUs) this.running.pop();
      else this.arrive();
      this.startQueued();
    }
    this.nowUs = untilUs;
    const unusedCount = this.leftCount - this.firstListed;
    if (2 * unusedCount <= this.givenUpUs.length) return;
    this.givenUpUs = this.givenUpUs.slice(unusedCount);
    this.firstListed = this.leftCount;
  }

  private arrive(): void {
    this.drawArrival();
    if (this.isDown || this.isFull()) return;
    this.enteredCount++;
    if (this.settings.abandoned === "finish") return;
    const { impatientShare, patienceUs } = this.load;
    this.givenUpUs.push(this.uniform() < impatientShare ? this.nowUs + patienceUs : Infinity);
  }

  private startQueued(): void {
    for (;;) {
      const isFree = this.hasFreeWorker();
      if (isFree) this.reachedCount = this.leftCount;
      if (this.leftCount === this.enteredCount) return;
      const givenUpUs = this.givenUpUs[this.leftCount - this.firstListed] ?? Infinity;
      if (givenUpUs > this.nowUs) {
        if (!isFree) return;
        const doneUs = this.nowUs + 1000 * this.serviceMs(this.uniform()) * this.slowdown;
        this.occupyWorker(doneUs, this.settings.abandoned === "cancel" ? givenUpUs : Infinity);
      }
      this.leftCount++;
    }
  }

  private occupyWorker(doneUs: number, givenUpUs: number): void {
    const endUs = Math.min(doneUs, givenUpUs);
    const { running } = this;
    // This runs for every query of the full traffic, and shifting the elements here costs much less than
    // `splice` does.
    let place = running.length;
    for (; place > 0; place--) {
      const other = running[place - 1] as RunningQuery;
      if (other.endUs > endUs) break;
      running[place] = other;
    }
    running[place] = { endUs, doneUs, givenUpUs };
  }

  private drawArrival(): void {
    this.arrivalUs = this.nowUs - Math.log(this.uniform()) / this.load.perUs;
  }

  private uniform(): number {
    return ((finalize(mixInt(this.seed, this.drawnCount++)) >>> 0) + 0.5) / 0x1_0000_0000;
  }
}

/**
 * The slowdown that represents a hang. It is finite, so that a query's remaining work can be computed when
 * the hang ends.
 */
const HANG_SLOWDOWN = 1e15;

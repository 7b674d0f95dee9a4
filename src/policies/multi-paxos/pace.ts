/**
 * Stretches the timeouts of a group while it works on a large transaction. Each step of such a transaction
 * keeps a node busy for longer than a retry interval. With the usual timeouts, nodes would send it again and
 * replace the leader, and each retry would add to the work. Only liveness depends on these timeouts; leases
 * are not stretched.
 */
import type { Clock } from "@phyxius/clock";
import { isLarge, slowdownOf } from "../transaction.ts";

/** The id of this node's request, or a name for other work. */
type Work = number | string;

export class Pace {
  /** When the most recent period began in which timeouts are extended for a large transaction. */
  sinceMs = -Infinity;
  private readonly clock: Clock;
  private readonly stepMs: number;
  private readonly open = new Map<Work, { readonly factor: number; untilMs: number }>();

  /** @param stepMs how long a step of an ordinary transaction may take */
  constructor(clock: Clock, stepMs: number) {
    this.clock = clock;
    this.stepMs = stepMs;
  }

  /**
   * Starts a step of the work. Unless `end` is called, timeouts stay stretched for the maximum duration of
   * such a step.
   */
  begin(work: Work, keys: number): void {
    if (!isLarge(keys)) return;
    const factor = slowdownOf(keys);
    const { monoMs } = this.clock.now();
    if (this.slowdown() === 1) this.sinceMs = monoMs;
    this.open.set(work, { factor, untilMs: monoMs + factor * this.stepMs });
  }

  /**
   * Marks the work as finished. Timeouts stay extended for another `stepMs`, so that the commands that were
   * queued behind it do not time out.
   */
  end(work: Work): void {
    const found = this.open.get(work);
    if (found !== undefined) found.untilMs = Math.min(found.untilMs, this.clock.now().monoMs + this.stepMs);
  }

  isOpen(work: Work): boolean {
    return this.clock.now().monoMs < (this.open.get(work)?.untilMs ?? -Infinity);
  }

  slowdown(): number {
    if (this.open.size === 0) return 1;
    const { monoMs } = this.clock.now();
    let slowdown = 1;
    for (const [work, { factor, untilMs }] of this.open) {
      if (monoMs >= untilMs) this.open.delete(work);
      else slowdown = Math.max(slowdown, factor);
    }
    return slowdown;
  }
}

/**
 * The streams of changes that a script follows. A stream may report a gap in place of any change, as it
 * does when a node's change log overflows. Network faults rarely cause that, because a stream resumes
 * from the log.
 */
import type { Kernel } from "../../engine/kernel/kernel.ts";

export class ChangeStreams {
  /** For each open stream, a function that notifies its listener of a gap. */
  readonly open = new Set<() => void>();
  private readonly kernel: Kernel;
  private brokenUntilUs = 0;

  constructor(kernel: Kernel) {
    this.kernel = kernel;
  }

  /** Whether listeners now receive the notice of a gap in place of each change. */
  get isBroken(): boolean {
    return this.kernel.nowUs < this.brokenUntilUs;
  }

  breakUntil(untilUs: number): void {
    this.brokenUntilUs = Math.max(this.brokenUntilUs, untilUs);
    for (const reportGap of Array.from(this.open)) reportGap();
  }
}

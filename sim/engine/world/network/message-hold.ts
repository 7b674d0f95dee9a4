import type { Kernel, Scheduled } from "../../kernel/kernel.ts";
import type { Link } from "./link.ts";
import { ARRIVAL_LANE_OFFSET } from "./transit.ts";

/**
 * Keeps chosen messages from arriving. As on a clogged link, they wait in the network, and so survive a crash
 * of their sender.
 */
export class MessageHold {
  isReleased = false;
  private readonly kernel: Kernel;
  private readonly arrivals: Scheduled[] = [];

  constructor(kernel: Kernel) {
    this.kernel = kernel;
  }

  keep(link: Link, arrive: () => void): void {
    const { kernel } = this;
    this.arrivals.push(
      kernel.schedule(Infinity, -1, link.to.lane + ARRIVAL_LANE_OFFSET, kernel.cause, arrive),
    );
  }

  release(): void {
    this.isReleased = true;
    for (const arrival of this.arrivals.splice(0)) this.kernel.reschedule(arrival, this.kernel.nowUs);
  }
}

export const isHolding = ({ isReleased }: MessageHold): boolean => !isReleased;

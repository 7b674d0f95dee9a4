/**
 * How many commands the connections of a server may have in flight together. More of them share a sync, but each takes longer, and an
 * operation fails at its deadline. So the window doubles with each round of fast commands, and halves with each round of slow ones.
 */
import type { Clock } from "@phyxius/clock";

const SIZE = { min: 32, first: 64, max: 256 };
/** Twice that is still well within the default deadline. */
const SLOW_MS = 250;

export class CommandWindow {
  /** Connections with commands in flight. */
  connections = 0;
  private readonly clock: Pick<Clock, "now">;
  private size = SIZE.first;

  constructor(clock: Pick<Clock, "now">) {
    this.clock = clock;
  }

  /** What each of them may use. */
  get share(): number {
    return this.size / this.connections;
  }

  /**
   * Returns what to call when the command has ended.
   *
   * @param used by its connection. A fast command in an almost empty window says nothing about a full one.
   */
  measure(cost: number, used: number): () => void {
    const { monoMs } = this.clock.now();
    const growth = 2 * used > this.share ? 2 * cost : 0;
    return () => {
      const isSlow = this.clock.now().monoMs - monoMs > SLOW_MS;
      this.size = isSlow ? Math.max(SIZE.min, this.size - cost / 2) : Math.min(SIZE.max, this.size + growth);
    };
  }
}

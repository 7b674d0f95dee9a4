/**
 * How many commands the connections of a server may have in flight together. More of them share a sync, but each takes longer, and an
 * operation fails at its deadline. So the window doubles with each round of fast commands, and halves with each round of slow ones.
 */

const SIZE = { min: 32, first: 64, max: 1024 };
/** Twice that is still well within the default deadline. */
const SLOW_MS = 250;

export class CommandWindow {
  /** Connections with commands in flight. */
  connections = 0;
  private size = SIZE.first;

  /** What each of them may use. */
  get share(): number {
    return this.size / this.connections;
  }

  /** Whether a connection that uses so much has filled half of its share. */
  isBusy(used: number): boolean {
    return 2 * used > this.share;
  }

  /** @param wasBusy when the command started. A fast command in an almost empty window says nothing about a full one. */
  note(cost: number, wasBusy: boolean, tookMs: number): void {
    if (tookMs > SLOW_MS) this.size = Math.max(SIZE.min, this.size - cost / 2);
    else if (wasBusy) this.size = Math.min(SIZE.max, this.size + 2 * cost);
  }
}

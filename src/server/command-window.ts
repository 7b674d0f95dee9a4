/**
 * Limits how many commands all connections together may have in flight. With a larger window more commands
 * share a disk sync, but each takes longer and may miss its deadline. The window doubles after a round of
 * fast commands, and halves after a round of slow ones.
 */

const SIZE = { min: 32, first: 64, max: 1024 };
/**
 * A command that takes longer than this counts as slow. Even twice this time is well within the default
 * deadline.
 */
const SLOW_MS = 250;

export class CommandWindow {
  /** The number of connections that have commands in flight. */
  connections = 0;
  private size = SIZE.first;

  /** The part of the window that each active connection may use. */
  get share(): number {
    return this.size / this.connections;
  }

  /**
   * Whether a connection uses more than half of its part of the window. `used` is the total cost of its
   * commands in flight.
   */
  isBusy(used: number): boolean {
    return 2 * used > this.share;
  }

  /**
   * Adjusts the window after a command has finished.
   * @param wasBusy `isBusy` at the command's start. A fast command in a nearly empty window is no reason to
   * grow the window.
   */
  note(cost: number, wasBusy: boolean, tookMs: number): void {
    if (tookMs > SLOW_MS) this.size = Math.max(SIZE.min, this.size - cost / 2);
    else if (wasBusy) this.size = Math.min(SIZE.max, this.size + 2 * cost);
  }
}

/**
 * States that must never be, whatever peers, disks and clocks do.
 *
 * A node that finds itself in one has a bug, and does not know which of its answers are right. So it ends its incarnation, which
 * the other nodes survive, rather than answer wrongly (a fail-stop processor: F. B. Schneider, 1984). These checks cost
 * little, and stay on in production.
 */
export interface FailStop {
  /** Why the node has ended its incarnation; null while it has not. */
  readonly problem: string | null;
  /**
   * True where it holds. Otherwise nothing leaves this node any more, and whoever asked should go no further.
   * @param say the values that contradict each other
   */
  holds(condition: boolean, say: () => string): boolean;
}

/** @param fail called once */
export function createFailStop(fail: (problem: string) => void): FailStop {
  const failStop: FailStop & { problem: string | null } = {
    problem: null,
    holds(condition, say) {
      if (condition) return true;
      if (failStop.problem === null) fail((failStop.problem = say()));
      return false;
    },
  };
  return failStop;
}

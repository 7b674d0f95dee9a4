/**
 * Assertions for invariants that must hold whatever peers, disks and clocks do.
 *
 * A node that violates one has a bug, and cannot trust its own responses. So it stops, which the other nodes
 * tolerate, rather than respond wrongly (a fail-stop processor: F. B. Schneider, 1984). The checks are cheap,
 * and stay on in production.
 */
export interface FailStop {
  /** The failed assertion that has stopped the node, or null. */
  readonly problem: string | null;
  /**
   * Returns the condition. If it is false, the node stops and sends nothing more, and the caller should go no
   * further.
   * @param say describes the values that contradict each other
   */
  holds(condition: boolean, say: () => string): boolean;
}

/** @param fail called for the first failed assertion only */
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

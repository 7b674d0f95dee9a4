/** Delays each operation that has the field `after` until the operation that it names has ended. */
import type { Plan, PlanOperation } from "../contract/plan.ts";
import { memoized } from "../kernel/collections.ts";

export interface Anchors {
  /**
   * The earliest time at which an operation may be sent. Returns null if it must wait for another operation,
   * and calls `resume` when that ends.
   */
  earliestUs(operation: PlanOperation, resume: () => void): number | null;
  /**
   * Whether another operation waits for this one. Its client then waits for the response, even in an open
   * loop.
   */
  isAwaited(id: string): boolean;
  end(id: string, nowUs: number): void;
}

/** Creates the tracker for `after` dependencies between operations. Returns null if the plan has none. */
export function createAnchors({ operations }: Plan): Anchors | null {
  if (operations.every(({ after }) => after === undefined)) return null;
  const ids = new Set(operations.flatMap(({ id, during }) => (during === undefined ? id : [])));
  const awaited = new Set(operations.map(({ after }) => after?.operation));
  const endedUs = new Map<string, number>();
  const waiting = new Map<string, (() => void)[]>();
  return {
    earliestUs({ after }, resume) {
      if (after === undefined || !ids.has(after.operation)) return 0;
      const atUs = endedUs.get(after.operation);
      if (atUs !== undefined) return atUs + Math.round(after.delayMs * 1000);
      memoized(waiting, after.operation, () => []).push(resume);
      return null;
    },
    isAwaited: (id) => awaited.has(id),
    end(id, nowUs) {
      endedUs.set(id, nowUs);
      for (const resume of waiting.get(id) ?? []) resume();
    },
  };
}

import { createDepthFirstSearch } from "./depth-first-search.ts";
import { FrontierSearch } from "./frontier-search.ts";
import { SEARCH_BYTES_USUAL } from "./held-bytes.ts";
import type { Search, SearchOutcome, SearchProblem } from "./search.ts";

export type Decision = (
  | SearchOutcome
  | {
      readonly kind: "unknown";
      /** Which search budget ran out. */
      readonly lacks: "steps" | "memory";
      /**
       * The operation whose return the search had reached when it gave up. `frontierSize` is how many
       * candidate linearizations it held then.
       */
      readonly operation: number;
      readonly frontierSize: number;
    }
) & {
  /** The number of transitions that both searches tried together. */
  readonly steps: number;
};

/** The default step budget, which takes a few seconds at most. */
export const STEPS_USUAL = 2_000_000;

const FIRST_TURN_STEPS = 1000;
/** The number of steps between checks of the memory budget. */
const STEPS_PER_MEMORY_CHECK = 64;

export interface SearchBudget {
  readonly stepsMax?: number | undefined;
  /** The maximum estimated memory of both searches together, in bytes; see held-bytes.ts. */
  readonly bytesMax?: number | undefined;
}

/**
 * Decides whether the history of one object is linearizable. Two search algorithms take turns of doubling
 * length, so the total cost is a small multiple of the faster one's. Budgets are in steps and estimated
 * bytes, never in time, so the verdict is the same on every machine.
 *
 * When the memory budget is exceeded, the search that holds more is abandoned and the other continues alone.
 */
export function decide(
  problem: SearchProblem,
  { stepsMax = STEPS_USUAL, bytesMax = SEARCH_BYTES_USUAL }: SearchBudget = {},
): Decision {
  let searches: readonly Search[] = [new FrontierSearch(problem), createDepthFirstSearch(problem)];
  let { progress } = searches[0] as Search;
  /** The steps taken by a search that was abandoned. */
  let endedSteps = 0;
  let lookCount = 0;
  const steps = (): number => searches.reduce((sum, search) => sum + search.steps, endedSteps);
  const heldBytes = (): number =>
    searches.reduce((sum, search) => sum + search.heldBytes(), problem.automaton.heldBytes());
  const isFull = (): boolean => ++lookCount % STEPS_PER_MEMORY_CHECK === 0 && heldBytes() > bytesMax;
  const unknown = (lacks: "steps" | "memory"): Decision => {
    const { operation, size } = progress;
    return { kind: "unknown", lacks, operation, frontierSize: size, steps: steps() };
  };
  for (let turn = FIRST_TURN_STEPS; ; turn *= 2) {
    for (const [index, search] of searches.entries()) {
      const left = stepsMax - steps();
      if (left <= 0) return unknown("steps");
      const outcome = search.advance(Math.min(turn, left), isFull);
      if (outcome !== null) return { ...outcome, steps: steps() };
      // Of the searches that take turns, report only the progress of the first, because it is the better
      // indicator.
      if (index === 0) ({ progress } = search);
      if (heldBytes() <= bytesMax) continue;
      const [heavier, other] = [...searches].sort((a, b) => b.heldBytes() - a.heldBytes());
      endedSteps += heavier?.steps ?? 0;
      searches = other === undefined ? [] : [other];
      if (other === undefined || heldBytes() > bytesMax) return unknown("memory");
      break;
    }
  }
}

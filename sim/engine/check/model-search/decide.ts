import { createDepthFirstSearch } from "./depth-first-search.ts";
import { createFrontierSearch } from "./frontier-search.ts";
import { SEARCH_BYTES_USUAL } from "./held-bytes.ts";
import type { Search, SearchOutcome, SearchProblem } from "./search.ts";

export type Decision = (
  | SearchOutcome
  | {
      readonly kind: "unknown";
      /** What there was no more of. */
      readonly lacks: "steps" | "memory";
      /** The operation at whose return the search stood, and the configurations that it kept. */
      readonly operation: number;
      readonly frontierSize: number;
    }
) & {
  /** Transitions that were tried, by both searches together. */
  readonly steps: number;
};

/** A few seconds at most. */
export const STEPS_USUAL = 2_000_000;

const FIRST_TURN_STEPS = 1000;
/** How often a search looks whether the memory is full. */
const STEPS_A_LOOK = 64;

/** How long and how far to search. */
export interface SearchBudget {
  readonly stepsMax?: number | undefined;
  /** What both searches may hold together, bytes; see held-bytes.ts. */
  readonly bytesMax?: number | undefined;
}

/**
 * Whether one object's history is linearizable. Two searches take turns, each twice as long as the last, so that the
 * answer comes when the better one has it, at no more than a few times its cost. Counted in steps and estimated bytes,
 * never in time: the same history and budget give the same answer on every machine.
 *
 * When the memory is full the search that holds more of it is given up, and the other goes on alone.
 */
export function decide(
  problem: SearchProblem,
  { stepsMax = STEPS_USUAL, bytesMax = SEARCH_BYTES_USUAL }: SearchBudget = {},
): Decision {
  let searches: readonly Search[] = [createFrontierSearch(problem), createDepthFirstSearch(problem)];
  let { progress } = searches[0] as Search;
  /** Of a search that was given up. */
  let endedSteps = 0;
  let lookCount = 0;
  const steps = (): number => searches.reduce((sum, search) => sum + search.steps, endedSteps);
  const heldBytes = (): number =>
    searches.reduce((sum, search) => sum + search.heldBytes(), problem.automaton.heldBytes());
  const isFull = (): boolean => ++lookCount % STEPS_A_LOOK === 0 && heldBytes() > bytesMax;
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
      // The frontier says best how far it is.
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

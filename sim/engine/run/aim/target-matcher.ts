/**
 * Decides which step an aimed fault hits. It learns from the run itself, so drawing a plan needs no earlier run, and a later fault
 * also knows the steps with which the system recovers from an earlier one.
 *
 * `any` is one of the kinds of steps so far, each equally likely: a vote gets as many faults as all heartbeats together. `rare` is
 * whichever step comes next that has hardly happened yet. `each` goes through the kinds from seed to seed. `internal` is
 * `any` without the messages of clients and the answers to them.
 */
import type { StepKind } from "../../contract/program-steps.ts";
import { type AimedFault, EACH, type Effect, INTERNAL, isNamed, RARE } from "../../world/faults/aimed.ts";

const RARE_COUNT_MAX = 3;
/**
 * Some steps never come again, such as those of the start. After this share of its time, a fault gives up one that has not
 * happened in the second half of the run so far.
 */
const PATIENCE = 0.3;

/** A hit may bring about the next at once, as a crash at a step of the start does. And each start costs much CPU time. */
const hitsMax = (effect: Effect): number => (["crash", "power-cut", "terminate"].includes(effect) ? 4 : 100);

const GOLDEN_RATIO = 1.618_033_988_75;

/** Multiples of the golden ratio spread evenly over a list, even if its length differs a little from run to run. */
function inTurn(kinds: StepKind[], turn: number): StepKind | undefined {
  return kinds.sort((a, b) => (a.name < b.name ? -1 : 1))[
    Math.floor(((turn * GOLDEN_RATIO) % 1) * kinds.length)
  ];
}

/** @returns says for each step in the fault's time whether it is the one */
export function createTargetMatcher(
  { target, effect, pick = 0, number, persists = false, startMs, endMs }: AimedFault,
  kinds: ReadonlyMap<string, StepKind>,
): (kind: StepKind, nowUs: number) => boolean {
  let left = number;
  let chosen: StepKind | undefined;
  let chosenUs = 0;
  let hitsLeft = persists ? hitsMax(effect) : 1;
  let hit: StepKind | undefined;

  function isTarget(kind: StepKind, nowUs: number): boolean {
    if (target === RARE) return kind.timesUs.length <= RARE_COUNT_MAX;
    if (isNamed(target)) return kind.name === target;
    const isRecent = ({ timesUs }: StepKind): boolean => (timesUs.at(-1) as number) > nowUs / 2;
    const isOpen =
      chosen === undefined || (!isRecent(chosen) && nowUs - chosenUs > (endMs - startMs) * 1000 * PATIENCE);
    // While new kinds keep coming, it is too early to choose.
    if (isOpen && kind.timesUs.length > 1) {
      const candidates = [...kinds.values()].filter(
        (each) =>
          each.effects.includes(effect) &&
          (target !== INTERNAL || each.isOfClients !== true) &&
          (chosen === undefined || isRecent(each)),
      );
      chosen = target === EACH ? inTurn(candidates, pick) : candidates[pick % candidates.length];
      chosenUs = nowUs;
    }
    return kind === chosen;
  }

  return (kind, nowUs) => {
    if (hit !== undefined) return kind === hit && --hitsLeft > 0;
    if (kind.effects.includes(effect) && isTarget(kind, nowUs) && --left === 0) hit = kind;
    return kind === hit;
  };
}

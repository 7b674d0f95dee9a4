/**
 * Decides which step an aimed fault hits. It learns from the run itself, so drawing a plan needs no earlier run, and a later fault
 * also knows the steps with which the system recovers from an earlier one.
 *
 * `any` is one of the kinds of steps so far, each equally likely: a vote gets as many faults as all heartbeats together. `rare` is
 * whichever step comes next that has hardly happened yet. `each` goes through the kinds from seed to seed. `internal` is
 * `any` without the messages of clients and the answers to them. `unusual` is a share of the steps that break the
 * routine of their machine: see `routine.ts`. `request` is a share of those that are requests of programs, one at a time.
 * `busiest` is a request of the machine that sends the most, which finds a leader without knowing what that is. `result` is a share
 * of the successful operations under a policy.
 */
import { ANSWER, CLIENT_RESULT, type StepKind } from "../../contract/program-steps.ts";
import { createDraw } from "../../kernel/draw.ts";
import {
  type AimedFault,
  BUSIEST,
  CRASHING,
  EACH,
  type FaultEffect,
  INTERNAL,
  isNamed,
  ON_MESSAGE,
  RARE,
  REQUEST,
  RESULT,
  UNUSUAL,
} from "../../world/faults/aimed.ts";

const RARE_COUNT_MAX = 3;
/**
 * Some steps never come again, such as those of the start. After this share of its time, a fault gives up one that has not
 * happened in the second half of the run so far.
 */
const PATIENCE = 0.3;

/** A hit may bring about the next at once, as a crash at a step of the start does. And each start costs much CPU time. */
const hitsMax = (effect: FaultEffect): number => (CRASHING.includes(effect) ? 4 : 100);

const GOLDEN_RATIO = 1.618_033_988_75;

/** Multiples of the golden ratio spread evenly over a list, even if its length differs a little from run to run. */
function inTurn(kinds: StepKind[], turn: number): StepKind | undefined {
  return kinds.sort((a, b) => (a.name < b.name ? -1 : 1))[
    Math.floor(((turn * GOLDEN_RATIO) % 1) * kinds.length)
  ];
}

/** Says for each step in the fault's time whether it is the one. */
type Matcher = (kind: StepKind, nowUs: number, isUnusual?: boolean, machine?: string) => boolean;

const isRequest = ({ name, effects, isOfClients = false }: StepKind): boolean =>
  effects.includes("delay") && !isOfClients && !name.includes(ANSWER);

/** How long requests are counted before the busiest machine is chosen. */
const COUNTED_US = 300_000;

function createBusiestMatcher({ effect, startMs }: AimedFault): Matcher {
  const counts = new Map<string, number>();
  let hasHit = false;
  return (kind, nowUs, _isUnusual, machine = "") => {
    if (hasHit || !isRequest(kind) || !kind.effects.includes(effect)) return false;
    const count = (counts.get(machine) ?? 0) + 1;
    counts.set(machine, count);
    hasHit = nowUs >= startMs * 1000 + COUNTED_US && count === Math.max(...counts.values());
    return hasHit;
  };
}

/** One turn of a program often has several steps on its disk and in its log, and it makes no difference which of them is hit. */
const WITHOUT_MESSAGE = 0.25;

function createUnusualMatcher({ effect, pick = 0, share = 1 }: AimedFault): Matcher {
  const draw = createDraw(pick);
  let [count, hitsLeft] = [0, hitsMax(effect)];
  return ({ effects, isOfClients = false }, _nowUs, isUnusual = false) => {
    if (!isUnusual || !effects.includes(effect)) return false;
    if (isOfClients && ON_MESSAGE.includes(effect)) return false;
    const chance = effects.includes("delay") ? share : share * WITHOUT_MESSAGE;
    return draw.at(count++).uniform("hit") < chance && hitsLeft-- > 0;
  };
}

/** What a machine does first after a hit is what the hit was for, so it is left alone. */
const AFTERMATH_US = 400_000;

/** It waits until its last hit is over, since the other machines must go on meanwhile. Frequent kinds leave it to the rare ones. */
function createRequestMatcher({ effect, pick = 0, share = 1, lastsMs }: AimedFault): Matcher {
  const draw = createDraw(pick);
  const hit = new Set<StepKind>();
  let [count, freeUs] = [0, 0];
  return (kind, nowUs, isUnusual = false) => {
    if (!isUnusual || nowUs < freeUs || hit.has(kind)) return false;
    if (!isRequest(kind) || !kind.effects.includes(effect)) return false;
    if (draw.at(count++).uniform("hit") >= share * Math.min(1, RARE_COUNT_MAX / kind.timesUs.length))
      return false;
    hit.add(kind);
    freeUs = nowUs + lastsMs * 1000 + AFTERMATH_US;
    return true;
  };
}

/** Whatever a client has been told must survive from that moment on. Hits follow the system's progress, however long its failovers take. */
function createResultMatcher({ effect, pick = 0, share = 1 }: AimedFault): Matcher {
  const draw = createDraw(pick);
  let [count, hitsLeft] = [0, hitsMax(effect)];
  return ({ name, effects }) =>
    name.endsWith(CLIENT_RESULT) &&
    effects.includes(effect) &&
    draw.at(count++).uniform("hit") < share &&
    hitsLeft-- > 0;
}

export function createTargetMatcher(fault: AimedFault, kinds: ReadonlyMap<string, StepKind>): Matcher {
  const { target, effect, pick = 0, number, persists = false, startMs, endMs } = fault;
  if (target === BUSIEST) return createBusiestMatcher(fault);
  if (target === UNUSUAL) return createUnusualMatcher(fault);
  if (target === REQUEST) return createRequestMatcher(fault);
  if (target === RESULT) return createResultMatcher(fault);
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
    if (hit !== undefined) return kind.name === hit.name && --hitsLeft > 0;
    if (kind.effects.includes(effect) && isTarget(kind, nowUs) && --left === 0) hit = kind;
    return kind === hit;
  };
}

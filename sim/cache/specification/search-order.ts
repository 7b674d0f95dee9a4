/**
 * Searches for an order of one key's steps that respects real time and the specification. This is the depth-first search of Wing and
 * Gong with Lowe's memory of visited states (see `linearization.ts`). Four rules keep it near linear, and none loses a legal order:
 *
 * 1. A read that fits the state, and changes nothing, is taken at once.
 * 2. A state is skipped if the search has been there with a subset of the optional steps used.
 * 3. Of identical optional steps, the earliest is used first.
 * 4. A value is not replaced while a remaining step needs it, unless another step can write it again in time.
 */
import { countBelow } from "../../engine/check/register/sorted-search.ts";
import { groupBy, memoized, pushTo } from "../../engine/kernel/collections.ts";
import { foundBy, possibleWrites } from "./commands.ts";
import { EMPTY, type KeyContext, type KeyState, nextStates, type Step } from "./key-state.ts";

type Verdict = "legal" | "illegal" | "undecided";

interface Position {
  readonly state: KeyState;
  /** All required steps before this index are taken, except for those in `skipped`. */
  readonly next: number;
  readonly skipped: readonly number[];
  /** One bit for each optional step that is taken. */
  readonly used: bigint;
  /** How many of the last steps were optional. A set or a delete would make them pointless. */
  readonly optionalInRow: number;
}

interface OptionalStep {
  readonly step: Step;
  readonly fromUs: number;
  readonly bit: bigint;
  /** The bit of the step that must be taken before it, or 0. */
  readonly previous: bigint;
}

/** A position costs time and memory for each step that overlaps it. */
const EFFORT_PER_READY_STEP = 1 / 16;

interface Breadth {
  /** Tries the steps of each machine only in the order in which that machine ended them. */
  readonly isQueued: boolean;
  readonly optionalInRowMax: number;
}

const COMPLETE: Breadth = { isQueued: false, optionalInRowMax: Infinity };

/**
 * A node usually performs the calls on a key in turn, and few of those without a response take effect. So a narrow search often
 * finds an order where the complete one gets lost. It cannot show that there is none.
 */
const NARROW: readonly Breadth[] = [
  { isQueued: true, optionalInRowMax: 2 },
  { isQueued: true, optionalInRowMax: Infinity },
  { isQueued: false, optionalInRowMax: 1 },
  { isQueued: false, optionalInRowMax: 2 },
];

/** @param effortMax about how many steps to try before giving up */
export function searchOrder(steps: readonly Step[], context: KeyContext, effortMax: number): Verdict {
  const quick = search(steps, context, COMPLETE, effortMax / 20);
  if (quick !== "undecided") return quick;
  if (NARROW.some((breadth) => search(steps, context, breadth, effortMax / 6) === "legal")) return "legal";
  return search(steps, context, COMPLETE, effortMax / 4);
}

function search(steps: readonly Step[], context: KeyContext, breadth: Breadth, effortMax: number): Verdict {
  const inOrder = steps.toSorted((a, b) => a.fromUs - b.fromUs);
  const required = inOrder.filter(({ untilUs }) => untilUs < Infinity);
  const optional = optionalSteps(inOrder, breadth);
  const losesNeededValue = createLookahead(required, optional, context);
  const isNew = createMemory();
  let effort = 0;

  function tryStep({ state, optionalInRow }: Position, step: Step): readonly KeyState[] {
    effort++;
    const { type } = step.command;
    return optionalInRow > 0 && (type === "set" || type === "delete") ? [] : nextStates(state, step, context);
  }

  function* successors(position: Position): Generator<Position, undefined> {
    const { state, used, optionalInRow } = position;
    const { ready, next, limitUs } = readySteps(required, position);
    const isPromising = (after: Position): boolean => !losesNeededValue(state, after) && isNew(after);
    const fits = (step: Step): boolean => isRead(step) && tryStep(position, step).includes(state);
    const unread = ready.filter((index) => !fits(required[index] as Step));
    if (unread.length < ready.length)
      return void (yield { state, next, skipped: unread, used, optionalInRow: 0 });
    for (const index of breadth.isQueued ? firstOfEachMachine(required, ready) : ready) {
      for (const after of tryStep(position, required[index] as Step)) {
        effort += ready.length * EFFORT_PER_READY_STEP;
        const taken = {
          state: after,
          next,
          skipped: ready.filter((each) => each !== index),
          used,
          optionalInRow: 0,
        };
        if (isPromising(taken)) yield taken;
      }
    }
    if (optionalInRow >= breadth.optionalInRowMax) return undefined;
    // All of these are noted before any is explored, so that rule 2 discards longer ways to the same states.
    yield* optional
      .filter(({ fromUs, bit, previous }) => fromUs <= limitUs && (used & (bit | previous)) === previous)
      .flatMap(({ step, bit }) =>
        tryStep(position, step).map((after) => ({
          ...position,
          state: after,
          used: used | bit,
          optionalInRow: optionalInRow + 1,
        })),
      )
      .filter(isPromising);
    return undefined;
  }

  if (required.length === 0) return "legal";
  const path = [successors({ state: EMPTY, next: 0, skipped: [], used: 0n, optionalInRow: 0 })];
  for (let choices = path.at(-1); choices !== undefined; choices = path.at(-1)) {
    if (effort > effortMax) return "undecided";
    const { value: position } = choices.next();
    if (position === undefined) path.pop();
    else if (position.next === required.length && position.skipped.length === 0) return "legal";
    else path.push(successors(position));
  }
  return "illegal";
}

export function isRead({ command }: Step): boolean {
  return command.type === "touch" ? command.isTouched === false : possibleWrites(command).length === 0;
}

/** The required steps that begin before any remaining one ends, the most urgent first. */
function readySteps(required: readonly Step[], position: Position) {
  const endOf = (index: number): number => (required[index] as Step).untilUs;
  const ready = [...position.skipped];
  let limitUs = ready[0] === undefined ? Infinity : endOf(ready[0]);
  let { next } = position;
  for (; next < required.length && (required[next] as Step).fromUs <= limitUs; next++) {
    ready.push(next);
    limitUs = Math.min(limitUs, endOf(next));
  }
  if (ready.length > 1) ready.sort((a, b) => endOf(a) - endOf(b) || a - b);
  return { ready, next, limitUs };
}

function firstOfEachMachine(required: readonly Step[], ready: readonly number[]): number[] {
  const queues = groupBy(ready, (index) => (required[index] as Step).operation.machine);
  return Array.from(queues.values(), ([first]) => first);
}

/** Forms chains whose steps can only be taken in turn: identical steps, or in a narrow search the calls that one crash has ended. */
function optionalSteps(steps: readonly Step[], { isQueued }: Breadth): OptionalStep[] {
  const chains = groupBy(
    steps.filter(({ untilUs }) => untilUs === Infinity),
    ({ command, operation }) => JSON.stringify(isQueued ? [operation.machine, operation.returnUs] : command),
  );
  let bit = 1n;
  const all = [...chains.values()].flatMap((chain) => {
    const shared = isQueued ? null : representativeOf(chain);
    return chain.map((step, index) => {
      bit <<= 1n;
      return { step: shared ?? step, fromUs: step.fromUs, bit, previous: index === 0 ? 0n : bit >> 1n };
    });
  });
  return all.sort((a, b) => a.fromUs - b.fromUs);
}

/**
 * Identical steps become interchangeable if each counts its TTL from any time between the first call and the last response. That can
 * only excuse more, and only for a write that was repeated with an unknown outcome each time.
 */
function representativeOf(identical: readonly Step[]): Step {
  return {
    ...(identical[0] as Step),
    startedByUs: identical.reduce((us, each) => Math.max(us, each.startedByUs), 0),
  };
}

/** Returns a function that notes a position, and says whether it can lead anywhere new. */
function createMemory(): (position: Position) => boolean {
  const visited = new Map<string | undefined, Map<string, bigint[]>>();
  return ({ state: { entry, changedUs, deletedTags }, next, skipped, used }) => {
    // A value can be long, so it is no part of the name.
    const { value, ...fields } = entry ?? {};
    const name = JSON.stringify([next, skipped, changedUs, deletedTags, Object.values(fields)]);
    const ofValue = memoized(visited, value, () => new Map<string, bigint[]>());
    if (ofValue.get(name)?.some((other) => (other & used) === other) === true) return false;
    pushTo(ofValue, name, used);
    return true;
  };
}

/** Rule 4. Without it, a read after n concurrent writes could take 2^n steps. */
function createLookahead(
  required: readonly Step[],
  optional: readonly OptionalStep[],
  context: KeyContext,
): (before: KeyState, position: Position) => boolean {
  type Value = string | null | undefined;
  const readers = new Map<Value, number[]>();
  const writers = new Map<Value, number[]>();
  const optionalWriters = new Map<Value, OptionalStep[]>();
  /** From this time on, a value may be missed although no step has removed it. */
  let lossUs = context.evictionAfter(0);
  function valuesOf({ command, fromUs }: Step): Value[] {
    return possibleWrites(command).map(({ value, ttl, tags = [] }) => {
      const lifeUs = tags.length > 0 ? 0 : Math.floor((ttl?.minMs ?? Infinity) * 1000);
      lossUs = Math.min(lossUs, fromUs + lifeUs - context.allowanceUs);
      return value;
    });
  }
  for (const [index, step] of required.entries()) {
    pushTo(readers, foundBy(step.command), index);
    for (const value of valuesOf(step)) pushTo(writers, value, index);
  }
  for (const each of optional) for (const value of valuesOf(each.step)) pushTo(optionalWriters, value, each);

  function firstLeft(indices: readonly number[] = [], { next, skipped }: Position): Step | undefined {
    const index = skipped.find((each) => indices[countBelow(indices, each)] === each);
    return required[index ?? indices[countBelow(indices, next)] ?? required.length];
  }

  return (before, position) => {
    const value = before.entry?.value ?? null;
    if (value === (position.state.entry?.value ?? null)) return false;
    const reader = firstLeft(readers.get(value), position);
    if (reader === undefined || (value === null && lossUs <= reader.untilUs)) return false;
    const isInTime = (step?: Pick<Step, "fromUs">): boolean =>
      step !== undefined && step.fromUs <= reader.untilUs;
    const canWrite = (written: Value): boolean =>
      isInTime(firstLeft(writers.get(written), position)) ||
      isInTime(optionalWriters.get(written)?.find(({ bit }) => (position.used & bit) === 0n));
    return !canWrite(value) && !canWrite(undefined);
  };
}

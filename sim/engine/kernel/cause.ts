import { finalize, fold, mixInt, mixString } from "./mix.ts";

/**
 * Why something happens: because of a client's operation, or of one round of a machine's background work. The
 * identity of every choice contains its cause. So causes must be stable: their names say what they are, and
 * no number in them counts over the whole run.
 *
 * - Work for an operation stays in the operation's cause, however late it happens.
 * - Background work starts in a root, such as the boot of a machine or a fault. Each timer that fires there
 *   opens a new cause, named after the chain of timers that led to it. So the rounds of a machine's
 *   background work depend on that machine alone, and removing an operation does not shift them.
 */
export interface Cause {
  readonly label: string;
  readonly hash: number;
  /**
   * Returns 0, 1, 2, ... on successive calls. Each cause has a separate counter for each value of `place`.
   */
  nextOrdinal(place: number): number;
  /**
   * Returns the cause for the work that a timer starts, if the timer was set under this cause. `place`
   * identifies the timer's owner.
   */
  afterTimer(place: number): Cause;
}

/**
 * Returns the count for `place`, and increments it.
 *
 * @param counts alternating places and counts. Most causes use only a few, so a linear search is cheaper than
 * a Map.
 */
function nextIn(counts: number[], place: number): number {
  for (let index = counts.length - 2; index >= 0; index -= 2) {
    if (counts[index] === place) return (counts[index + 1] as number)++;
  }
  counts.push(place, 1);
  return 0;
}

class OperationCause implements Cause {
  // The fields use `declare` and are assigned in the constructor, because V8 is slower at defining class
  // fields.
  declare readonly label: string;
  declare readonly hash: number;
  declare private readonly counts: number[];

  constructor(label: string) {
    this.label = label;
    this.hash = mixString(0, label);
    this.counts = [];
  }

  nextOrdinal(place: number): number {
    return nextIn(this.counts, place);
  }

  afterTimer(): Cause {
    return this;
  }
}

/**
 * Added to the id of a counter when it counts timers, so that setting a timer does not change the numbering
 * of messages.
 */
const TIMER_PLACES = 0x40000000;

/**
 * The cause of background work. Its label is the event that started the work, plus a hash of the timers that
 * have fired since. The hash keeps the label short, although the chain of timers may be as long as the run.
 */
class BackgroundCause implements Cause {
  declare readonly hash: number;
  declare private readonly root: string;
  declare private readonly depth: number;
  declare private text: string | null;
  declare private readonly counts: number[];

  constructor(root: string, hash: number, depth: number) {
    this.root = root;
    this.hash = hash;
    this.depth = depth;
    this.text = null;
    this.counts = [];
  }

  get label(): string {
    if (this.depth === 0) return this.root;
    return (this.text ??= `${this.root}~${this.depth}.${finalize(this.hash).toString(16)}`);
  }

  nextOrdinal(place: number): number {
    return nextIn(this.counts, place);
  }

  afterTimer(place: number): Cause {
    const ordinal = nextIn(this.counts, TIMER_PLACES + place);
    return new BackgroundCause(this.root, mixInt(fold(this.hash, place), ordinal), this.depth + 1);
  }
}

/** @param label unique in the run, and the same whenever the plan has this operation, such as `c1#17` */
export function operationCause(label: string): Cause {
  return new OperationCause(label);
}

/** @param label unique in the run, such as `n1@2/boot` or `fault/crash/n2@1500` */
export function backgroundCause(label: string): Cause {
  return new BackgroundCause(label, mixString(1, label), 0);
}

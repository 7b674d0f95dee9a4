import { finalize, mixInt, mixString } from "./mix.ts";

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
  /** Counts the calls for `place` within this cause: 0, 1, 2, ... */
  nextOrdinal(place: number): number;
  /** The cause of the work that starts when a timer of this cause fires. `place` is the owner of the timer. */
  afterTimer(place: number): Cause;
}

class Ordinals {
  private counts: Map<number, number> | null = null;
  private lastPlace = -1;
  private lastCount = 0;

  /** Most causes use one place, or the same one many times in a row. Only the others need a map. */
  next(place: number): number {
    if (place === this.lastPlace) return this.lastCount++;
    if (this.lastPlace >= 0) {
      this.counts ??= new Map();
      this.counts.set(this.lastPlace, this.lastCount);
    }
    const count = this.counts?.get(place) ?? 0;
    this.lastPlace = place;
    this.lastCount = count + 1;
    return count;
  }
}

class OperationCause extends Ordinals implements Cause {
  readonly label: string;
  readonly hash: number;

  constructor(label: string) {
    super();
    this.label = label;
    this.hash = mixString(0, label);
  }

  nextOrdinal(place: number): number {
    return this.next(place);
  }

  afterTimer(): Cause {
    return this;
  }
}

/** Timers have places of their own, so that setting one does not shift the ordinals of messages. */
const TIMER_PLACES = 0x40000000;

/**
 * Its name is its root and a hash of the chain of timers since, because the chain may be as long as the run.
 */
class BackgroundCause extends Ordinals implements Cause {
  readonly hash: number;
  private readonly root: string;
  private readonly depth: number;
  private text: string | null = null;

  constructor(root: string, hash: number, depth: number) {
    super();
    this.root = root;
    this.hash = hash;
    this.depth = depth;
  }

  get label(): string {
    if (this.depth === 0) return this.root;
    return (this.text ??= `${this.root}~${this.depth}.${finalize(this.hash).toString(16)}`);
  }

  nextOrdinal(place: number): number {
    return this.next(place);
  }

  afterTimer(place: number): Cause {
    const ordinal = this.next(TIMER_PLACES + place);
    return new BackgroundCause(this.root, mixInt(mixInt(this.hash, place), ordinal), this.depth + 1);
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

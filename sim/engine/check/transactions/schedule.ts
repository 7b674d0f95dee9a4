import { at } from "./columns.ts";
import type { Order } from "./cycle.ts";
import type { Evidence } from "./evidence.ts";
import type { Instants } from "./place-graph.ts";
import { RegisterStore } from "./register-store.ts";
import { clientOrder, committedInOrder } from "./time-order.ts";
import type { TransactionLog } from "./transaction-log.ts";
import type { Versions } from "./versions.ts";

export interface Scheduling {
  readonly instants: Instants;
  readonly order: Order;
  /**
   * How far transactions may depart from real-time order, in history positions. Must be 0 if the level
   * requires that order.
   */
  readonly slack: number;
}

export type ScheduleResult =
  | { readonly kind: "found" }
  /** A deadlock: each transaction in `circle` waits for the next one. */
  | { readonly kind: "stuck"; readonly circle: readonly number[] };

/**
 * The scheduler gives up at the next deadlock once it has scheduled this many steps of transactions without
 * making progress.
 */
const MOVES_MAX = 300_000;

/** Each time the scheduler tries an ordering, that ordering's cost rises by this many history positions. */
const TRIED_COST = 20;

/**
 * The scheduler restarts after this many deadlocks without progress. Each further restart undoes `BACK` more
 * entries of the undo log.
 */
const ATTEMPTS_MAX = 30;
const BACK = 40;
const CHANCE_COST = 20;

/** How many more transactions are examined after a candidate has been found. */
const LOOKED_MAX = 64;

interface Wait {
  readonly for: number;
  /** An ordering that would resolve the wait, or null if the wait is unavoidable. */
  readonly option: readonly [first: number, later: number] | null;
}

/**
 * Replays the transactions as a correct database would: each runs when the versions that it read are current,
 * and before they are overwritten. Among several possible next writers it picks the earliest. On a deadlock
 * it backtracks, and records which transaction must come first. A complete schedule proves the level, in
 * nearly linear time. Getting stuck proves nothing.
 */
export function schedule(evidence: Evidence, versions: Versions, scheduling: Scheduling): ScheduleResult {
  return new Scheduler(evidence, versions, scheduling).run();
}

class Scheduler {
  private readonly log: TransactionLog;
  private readonly scheduling: Scheduling;
  private readonly store: RegisterStore;
  private readonly previousOfClient: Int32Array;
  /**
   * For each transaction, the transactions that were found to precede it, and whether that was the only
   * option.
   */
  private readonly learned = new Map<number, Map<number, boolean>>();
  private readonly triedCounts = new Map<string, number>();
  /** The orderings that were guessed since the last progress, and may be wrong. */
  private uncertain: (readonly [first: number, later: number])[] = [];
  /**
   * The lowest number of unfinished transactions reached so far. Reaching a lower number counts as progress,
   * and resets the three counters below.
   */
  private leastLeft: number;
  private moves = 0;
  private attempts = 0;
  private restarts = 0;

  constructor(evidence: Evidence, versions: Versions, scheduling: Scheduling) {
    const { log } = evidence;
    const inOrder = committedInOrder(evidence);
    this.log = log;
    this.scheduling = scheduling;
    this.store = new RegisterStore(evidence, versions, scheduling.instants, inOrder);
    this.previousOfClient = clientOrder(log, inOrder);
    this.leastLeft = this.store.left;
  }

  run(): ScheduleResult {
    const { store } = this;
    while (store.left > 0) {
      const chosen = this.choose();
      if (chosen !== undefined) {
        store.advance(chosen);
        this.moves++;
        if (store.left < this.leastLeft) this.noteProgress();
        continue;
      }
      const waits = this.findDeadlock();
      const options = waits.flatMap(({ option }) => (option === null ? [] : [option]));
      if (options.length === 0 || this.moves > MOVES_MAX)
        return { kind: "stuck", circle: waits.map((wait) => wait.for) };
      const [first, later] = options.reduce((best, option) =>
        this.costOf(option) < this.costOf(best) ? option : best,
      );
      this.learn(first, later, options.length === 1);
      if (++this.attempts > ATTEMPTS_MAX) this.restart(++this.restarts);
    }
    return { kind: "found" };
  }

  private noteProgress(): void {
    this.leastLeft = this.store.left;
    this.moves = 0;
    this.attempts = 0;
    this.restarts = 0;
    this.uncertain = [];
  }

  /** How implausible an ordering is, judging by start times and by how often it has been tried. */
  private costOf([first, later]: readonly [number, number]): number {
    const { begins } = this.log;
    const tried = this.triedCounts.get(`${first} ${later}`) ?? 0;
    const chance =
      this.restarts === 0 ? 0 : hashOf(first, later, this.restarts) % (CHANCE_COST * this.restarts);
    return (begins[first] as number) - (begins[later] as number) + TRIED_COST * tried + chance;
  }

  /**
   * Forgets the guessed orderings and backtracks. Each further restart goes back further, and adds more noise
   * to the costs.
   */
  private restart(number: number): void {
    const { store, triedCounts, learned } = this;
    this.attempts = 0;
    const until = Math.max(0, store.undoLength - BACK * number);
    while (store.undoLength > until) store.takeBack();
    triedCounts.clear();
    for (const [first, later] of this.uncertain) learned.get(later)?.delete(first);
    this.uncertain = [];
  }

  /** Records that `first` precedes `later`, and backtracks until `later` has not started. */
  private learn(first: number, later: number, isCertain: boolean): void {
    const { triedCounts, learned, store } = this;
    const name = `${first} ${later}`;
    triedCounts.set(name, (triedCounts.get(name) ?? 0) + 1);
    learned.get(first)?.delete(later);
    if (!isCertain) this.uncertain.push([first, later]);
    learned.set(later, (learned.get(later) ?? new Map<number, boolean>()).set(first, isCertain));
    while (!store.isWaiting(later)) store.takeBack();
  }

  /**
   * Picks the next transaction to schedule. Prefers a transaction that can run now without ruling out any
   * valid order.
   */
  private choose(): number | undefined {
    const { store } = this;
    let whole: number | undefined;
    /** The fallback choice: a transaction that could do its reads now, but not yet its writes. */
    let half: number | undefined;
    let seen = 0;
    let firstEnd = Number.POSITIVE_INFINITY;
    for (let each = store.first(); each !== -1; each = store.after(each)) {
      if (
        (this.log.begins[each] as number) > firstEnd + this.scheduling.slack ||
        (whole !== undefined && ++seen > LOOKED_MAX)
      )
        break;
      firstEnd = Math.min(firstEnd, this.log.ends[each] as number);
      if (!store.isWaiting(each)) {
        if (store.canWrite(each)) return each;
      } else if (this.isFree(each) && store.canRead(each)) {
        if (!store.writesBlindly(each)) return each;
        if (this.scheduling.instants === "one" || store.canWrite(each)) whole ??= each;
        else half ??= each;
      }
    }
    return whole ?? half;
  }

  /**
   * Whether all predecessors of a transaction are done, both in session order and in the learned orderings.
   */
  private isFree(each: number): boolean {
    const { previousOfClient, store, learned } = this;
    const earlier = previousOfClient[each] as number;
    if (this.scheduling.order !== "none" && earlier !== -1 && !store.isDone(earlier)) return false;
    for (const first of learned.get(each)?.keys() ?? []) if (!store.isDone(first)) return false;
    return true;
  }

  /** Follows the wait-for edges until they form a cycle. */
  private findDeadlock(): Wait[] {
    const waits: Wait[] = [];
    const places = new Map<number, number>();
    let each = this.store.first();
    while (!places.has(each)) {
      places.set(each, waits.length);
      const wait = this.waitOf(each);
      if (wait === null) return waits;
      waits.push(wait);
      each = wait.for;
    }
    return waits.slice(places.get(each));
  }

  private waitOf(each: number): Wait | null {
    const { begins, owners, kinds } = this.log;
    const { previousOfClient, store, learned } = this;
    const earlier = previousOfClient[each] as number;
    if (store.isWaiting(each)) {
      if (this.scheduling.order !== "none" && earlier !== -1 && !store.isDone(earlier))
        return { for: earlier, option: null };
      for (const [other, isCertain] of learned.get(each) ?? []) {
        if (!store.isDone(other)) return { for: other, option: isCertain ? null : [each, other] };
      }
      const first = this.firstToEnd(begins[each] as number);
      if (first !== -1) return { for: first, option: null };
      // If a version that this transaction read is not current, wait for its writer. It cannot have been
      // overwritten already, because that never happens before all its readers have run.
      const absent = store.absentVersion(each);
      if (absent !== -1) return { for: at(owners, absent), option: null };
      const holder = this.scheduling.instants === "two" ? store.holderFor(each) : -1;
      if (holder !== -1) return { for: holder, option: [each, holder] };
    }
    const missed = store.missedVersion(each);
    if (missed === null) return null;
    const { version, reader } = missed;
    const isFirst =
      version >= kinds.length || store.hasRead(each, version) || this.comesBefore(at(owners, version), each);
    return { for: reader, option: isFirst ? null : [each, at(owners, version)] };
  }

  /** An unfinished transaction that ended more than `slack` before `begin`, or -1. */
  private firstToEnd(begin: number): number {
    const { store } = this;
    for (let each = store.first(); each !== -1; each = store.after(each)) {
      if ((this.log.begins[each] as number) >= begin) return -1;
      if ((this.log.ends[each] as number) + this.scheduling.slack < begin) return each;
    }
    return -1;
  }

  private comesBefore(one: number, other: number): boolean {
    return (
      (this.log.ends[one] as number) + this.scheduling.slack < (this.log.begins[other] as number) ||
      (this.scheduling.order !== "none" && this.previousOfClient[other] === one)
    );
  }
}

/** A deterministic hash of three integers, used as pseudo-random noise. */
function hashOf(one: number, other: number, more: number): number {
  let hash = Math.imul(one, 0x9e3779b1) ^ Math.imul(other, 0x85ebca6b) ^ Math.imul(more, 0xc2b2ae35);
  hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d);
  return (hash ^ (hash >>> 13)) >>> 0;
}

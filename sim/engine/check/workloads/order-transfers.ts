import { SEARCH_BYTES_USUAL } from "../model-search/held-bytes.ts";
import { pushTo } from "../../kernel/collections.ts";

/**
 * Searches for an order of a bank's operations that respects real time and explains every read.
 *
 * Transfers commute, so only the reads are ordered. Before each read, the search applies the transfers that
 * had ended, and then picks open ones until the balances match. It picks only transfers that move one wrong
 * balance in the right direction, since every solution has one. It stops at the first match, since any
 * further transfers of a solution cancel out and can follow the read. The general search (../model-search)
 * would try all subsets of the indeterminate transfers, which stay open forever.
 */

export interface Interval {
  readonly callAt: number;
  /** The position of the return, or `Infinity` for an indeterminate transfer. */
  readonly returnAt: number;
}

/** A transfer whose accounts are indexes, and whose amount is a positive integer. */
export interface Transfer extends Interval {
  readonly from: number;
  readonly to: number;
  readonly amount: number;
}

export interface Read extends Interval {
  readonly balances: readonly number[];
}

export interface Ledger {
  /** The initial balances, or null if they are unknown. */
  readonly initial: readonly number[] | null;
  /** The transfers in call order. */
  readonly transfers: readonly Transfer[];
  /** The reads in return order. */
  readonly reads: readonly Read[];
}

export interface OrderBudget {
  readonly stepsMax: number;
  /** The search gives up after this many steps without getting past another read. */
  readonly stallMax: number;
  readonly bytesMax?: number | undefined;
}

export interface Ordering {
  readonly kind: "found" | "none" | "unknown";
  /** The index of the first read that no attempt got past. */
  readonly stuck: number;
}

interface State {
  /**
   * All reads before this index have been ordered. `placed` lists the later reads that have been ordered too.
   */
  readonly first: number;
  readonly placed: readonly number[];
  /** The read whose balances are being matched; -1 between reads. */
  readonly read: number;
  /**
   * All acknowledged transfers before this index have been applied. `early` lists the later ones that have
   * been applied too.
   */
  readonly ended: number;
  readonly early: readonly number[];
  /** A bit for each indeterminate transfer that is applied. */
  readonly used: bigint;
  readonly usedCount: number;
  readonly pickCount: number;
  readonly balances: readonly number[] | null;
  /** The account whose indeterminate transfers are to be tried next, or -1. */
  readonly deferred: number;
}

/**
 * The search expands the cheapest state first. Indeterminate transfers are costly, so it backtracks several
 * reads before using one.
 */
const COST = { read: -4, pick: 1, wrongBalance: 1, indeterminate: 24 } as const;
/**
 * When the search holds more states than this, it drops those whose cost exceeds that of the cheapest state
 * by more than `COST_KEPT`.
 */
const STATES_KEPT = 100_000;
const COST_KEPT = 400;
const STATE_BYTES = 400;

export function orderTransfers(ledger: Ledger, budget: OrderBudget): Ordering {
  return new TransferSearch(ledger).run(budget);
}

class TransferSearch {
  private readonly ledger: Ledger;
  /** The acknowledged transfers, in return order. */
  private readonly certain: readonly Transfer[];
  /** The indeterminate transfers, in call order. */
  private readonly optional: readonly Transfer[];
  private readonly openReads: OpenFinder;
  private readonly openTransfers: OpenFinder;
  private readonly byCost = new Map<number, State[]>();
  private readonly seen = new Set<string>();
  private cheapest = 0;
  private waitingCount = 0;
  private steps = 0;
  /** False once states have been dropped, so that finding no order proves nothing. */
  private isComplete = true;

  constructor(ledger: Ledger) {
    const { transfers, reads } = ledger;
    this.ledger = ledger;
    this.certain = transfers
      .filter(({ returnAt }) => returnAt < Infinity)
      .sort((a, b) => a.returnAt - b.returnAt);
    this.optional = transfers.filter(({ returnAt }) => returnAt === Infinity);
    this.openReads = createOpenFinder(reads);
    this.openTransfers = createOpenFinder(this.certain);
  }

  run({ stepsMax, stallMax, bytesMax }: OrderBudget): Ordering {
    const { byCost, seen } = this;
    const { initial, reads } = this.ledger;
    const stateBytes = STATE_BYTES + 8 * (reads[0]?.balances.length ?? 0) + this.optional.length / 2;
    const statesMax = (bytesMax ?? SEARCH_BYTES_USUAL) / stateBytes;
    let [stuck, stuckSince] = [0, 0];
    const start = {
      first: 0,
      placed: [],
      read: -1,
      ended: 0,
      early: [],
      used: 0n,
      usedCount: 0,
      pickCount: 0,
    };
    this.offer({ ...start, balances: initial, deferred: -1 });
    while (this.waitingCount > 0) {
      const state = byCost.get(this.cheapest)?.pop();
      if (state === undefined) {
        byCost.delete(this.cheapest++);
        continue;
      }
      this.waitingCount--;
      const { steps } = this;
      if (state.first === reads.length) return { kind: "found", stuck: reads.length };
      if (state.first > stuck) [stuck, stuckSince] = [state.first, steps];
      if (steps > stepsMax || steps - stuckSince > stallMax) return { kind: "unknown", stuck };
      if (seen.size > STATES_KEPT && steps === stuckSince) this.dropExpensive();
      if (Math.max(seen.size, this.waitingCount) > statesMax) return { kind: "unknown", stuck };
      if (state.read === -1) this.chooseRead(state);
      else if (state.deferred === -1) this.pickCertain(state);
      else this.pickOptional(state);
    }
    return { kind: this.isComplete ? "none" : "unknown", stuck };
  }

  private offer(offered: State): void {
    const { seen, byCost } = this;
    this.steps++;
    const wrongCount = this.wrongAccounts(offered).length;
    const isMatched = offered.read !== -1 && offered.balances !== null && wrongCount === 0;
    const state = isMatched ? this.withReadPlaced(offered) : offered;
    const { first, placed, read, ended, early, used, usedCount, pickCount, balances, deferred } = state;
    // With unknown initial balances, the same transfers can lead to different balances, so the key must
    // include them.
    const origin = this.ledger.initial === null ? balances?.join() : "";
    const key = `${first} ${placed.join()} ${read} ${ended} ${early.join()} ${used.toString(32)} ${deferred} ${origin}`;
    if (seen.has(key)) return;
    seen.add(key);
    const cost =
      COST.read * (first + placed.length) +
      COST.pick * pickCount +
      COST.wrongBalance * wrongCount +
      COST.indeterminate * (usedCount + Number(deferred !== -1));
    pushTo(byCost, cost, state);
    this.cheapest = Math.min(this.cheapest, cost);
    this.waitingCount++;
  }

  private dropExpensive(): void {
    const { seen, byCost } = this;
    seen.clear();
    for (const [cost, states] of byCost) {
      if (cost <= this.cheapest + COST_KEPT) continue;
      byCost.delete(cost);
      this.waitingCount -= states.length;
      this.isComplete = false;
    }
  }

  /** The return of the first unordered read. No operation called after it can be ordered next. */
  private horizon({ first }: State): number {
    return (this.ledger.reads[first] as Read).returnAt;
  }

  private wrongAccounts({ read, balances }: State): number[] {
    const wrong: number[] = [];
    if (read === -1 || balances === null) return wrong;
    const wanted = (this.ledger.reads[read] as Read).balances;
    for (let account = 0; account < wanted.length; account++) {
      if (balances[account] !== wanted[account]) wrong.push(account);
    }
    return wrong;
  }

  private chooseRead(state: State): void {
    const choices = this.openReads(state.first, this.horizon(state))
      .filter((read) => !state.placed.includes(read))
      .map((read) => this.advanced({ ...state, read }, (this.ledger.reads[read] as Read).callAt));
    // A read that matches the current balances can always go first, so the other choices need not be tried.
    const free = choices.find(
      (each) =>
        each.balances !== null && each.balances === state.balances && this.wrongAccounts(each).length === 0,
    );
    for (const choice of free === undefined ? choices.reverse() : [free]) this.offer(choice);
  }

  private pickCertain(state: State): void {
    const { openTransfers, certain, optional } = this;
    const open = openTransfers(state.ended, this.horizon(state)).filter(
      (index) => !state.early.includes(index),
    );
    let picks = open;
    if (state.balances === null) this.offer(this.withReadPlaced(state));
    else {
      const choices = this.wrongAccounts(state).map((account) => ({
        account,
        helping: open.filter((index) => this.helps(certain[index] as Transfer, state, account)),
      }));
      const { account, helping } = choices.reduce((a, b) => (b.helping.length < a.helping.length ? b : a));
      if ((optional[0]?.callAt ?? Infinity) < this.horizon(state))
        this.offer({ ...state, deferred: account });
      picks = helping;
    }
    for (const index of picks.reverse()) {
      const early = [...state.early, index].sort((a, b) => a - b);
      this.offer(this.withTransfer({ ...state, early }, certain[index] as Transfer));
    }
  }

  private pickOptional(state: State): void {
    const tried = new Set<string>();
    for (const [index, transfer] of this.optional.entries()) {
      if (transfer.callAt >= this.horizon(state)) break;
      if (!this.helps(transfer, state, state.deferred)) continue;
      const bit = 1n << BigInt(index);
      // Among equal transfers only the earliest is tried, since it can replace any later one.
      const kind = `${transfer.from} ${transfer.to} ${transfer.amount}`;
      if ((state.used & bit) !== 0n || tried.has(kind)) continue;
      tried.add(kind);
      this.offer(
        this.withTransfer(
          { ...state, used: state.used | bit, usedCount: state.usedCount + 1, deferred: -1 },
          transfer,
        ),
      );
    }
  }

  private helps({ from, to }: Transfer, { read, balances }: State, account: number): boolean {
    const isShort =
      (balances?.[account] as number) < ((this.ledger.reads[read] as Read).balances[account] as number);
    return account === (isShort ? to : from);
  }

  private withTransfer(state: State, transfer: Transfer): State {
    const balances = state.balances === null ? null : apply([...state.balances], transfer);
    return this.advanced({ ...state, balances, pickCount: state.pickCount + 1 }, transfer.callAt);
  }

  /** Applies the acknowledged transfers that had ended before `at`. */
  private advanced(state: State, at: number): State {
    const { certain } = this;
    let { ended, balances } = state;
    for (; (certain[ended]?.returnAt ?? Infinity) < at; ended++) {
      if (balances === null || state.early.includes(ended)) continue;
      balances = apply(
        balances === state.balances ? [...balances] : (balances as number[]),
        certain[ended] as Transfer,
      );
    }
    if (ended === state.ended) return state;
    return { ...state, ended, balances, early: state.early.filter((index) => index >= ended) };
  }

  private withReadPlaced(state: State): State {
    const placed = [...state.placed, state.read].sort((a, b) => a - b);
    let { first } = state;
    for (; placed[0] === first; first++) placed.shift();
    return {
      ...state,
      first,
      placed,
      read: -1,
      pickCount: 0,
      balances: (this.ledger.reads[state.read] as Read).balances,
    };
  }
}

function apply(balances: number[], { from, to, amount }: Transfer): number[] {
  balances[from] = (balances[from] as number) - amount;
  balances[to] = (balances[to] as number) + amount;
  return balances;
}

/**
 * Returns the indexes, `from` or higher, of the intervals that begin earlier than `before`. It does not scan
 * the other intervals.
 */
type OpenFinder = (from: number, before: number) => number[];

function createOpenFinder(intervals: readonly Interval[]): OpenFinder {
  const callAt = (index: number): number => (intervals[index] as Interval).callAt;
  /** For each interval, the index of the next one that begins earlier. */
  const earlier = new Int32Array(intervals.length);
  for (let index = intervals.length - 1; index >= 0; index--) {
    let next = index + 1;
    while (next < intervals.length && callAt(next) >= callAt(index)) next = earlier[next] as number;
    earlier[index] = next;
  }
  return (from, before) => {
    const open: number[] = [];
    for (let index = from; index < intervals.length;) {
      if (callAt(index) < before) open.push(index++);
      else index = earlier[index] as number;
    }
    return open;
  };
}

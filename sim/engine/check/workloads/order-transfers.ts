import { SEARCH_BYTES_USUAL } from "../model-search/held-bytes.ts";
import { pushTo } from "../../kernel/collections.ts";

/**
 * Searches for an order of a bank's operations that respects real time and explains every read.
 *
 * Transfers commute, so only the reads are ordered. Before each read, the search applies the transfers that had ended, and then
 * picks open ones until the balances match. It picks only transfers that move one wrong balance in the right direction, since
 * every solution has one. It stops at the first match, since any further transfers of a solution cancel out and can follow the
 * read. The general search (../model-search) would try all subsets of the indeterminate transfers, which stay open forever.
 */

export interface Interval {
  readonly callAt: number;
  /** `Infinity` for an indeterminate transfer. */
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
  /** The most steps that may pass without reaching a further read. */
  readonly stallMax: number;
  readonly bytesMax?: number | undefined;
}

export interface Ordering {
  readonly kind: "found" | "none" | "unknown";
  /** The index of the first read that no attempt got past. */
  readonly stuck: number;
}

interface State {
  /** The reads before this index are already ordered, and so are those in `placed`. */
  readonly first: number;
  readonly placed: readonly number[];
  /** The read whose balances are being matched; -1 between reads. */
  readonly read: number;
  /** Acknowledged transfers before this index are applied, and so are those in `early`. */
  readonly ended: number;
  readonly early: readonly number[];
  /** A bit for each indeterminate transfer that is applied. */
  readonly used: bigint;
  readonly usedCount: number;
  /** The number of transfers picked for the current read. */
  readonly pickCount: number;
  readonly balances: readonly number[] | null;
  /** The account whose indeterminate transfers are to be tried next, or -1. */
  readonly deferred: number;
}

/**
 * The search expands the cheapest state first. Indeterminate transfers are costly, so it backtracks several reads before using
 * one.
 */
const COST = { read: -4, pick: 1, wrongBalance: 1, indeterminate: 24 } as const;
/** Above this many states, those that cost over `COST_KEPT` more than the best one are dropped. */
const STATES_KEPT = 100_000;
const COST_KEPT = 400;
const STATE_BYTES = 400;

export function orderTransfers({ initial, transfers, reads }: Ledger, budget: OrderBudget): Ordering {
  const certain = transfers
    .filter(({ returnAt }) => returnAt < Infinity)
    .sort((a, b) => a.returnAt - b.returnAt);
  const optional = transfers.filter(({ returnAt }) => returnAt === Infinity);
  const [openReads, openTransfers] = [createOpenFinder(reads), createOpenFinder(certain)];
  const stateBytes = STATE_BYTES + 8 * (reads[0]?.balances.length ?? 0) + optional.length / 2;
  const statesMax = (budget.bytesMax ?? SEARCH_BYTES_USUAL) / stateBytes;
  const byCost = new Map<number, State[]>();
  const seen = new Set<string>();
  let [cheapest, waitingCount, steps, stuck, stuckSince] = [0, 0, 0, 0, 0];
  let isComplete = true;

  const start = { first: 0, placed: [], read: -1, ended: 0, early: [], used: 0n, usedCount: 0, pickCount: 0 };
  offer({ ...start, balances: initial, deferred: -1 });
  while (waitingCount > 0) {
    const state = byCost.get(cheapest)?.pop();
    if (state === undefined) {
      byCost.delete(cheapest++);
      continue;
    }
    waitingCount--;
    if (state.first === reads.length) return { kind: "found", stuck: reads.length };
    if (state.first > stuck) [stuck, stuckSince] = [state.first, steps];
    if (steps > budget.stepsMax || steps - stuckSince > budget.stallMax) return { kind: "unknown", stuck };
    if (seen.size > STATES_KEPT && steps === stuckSince) dropExpensive();
    if (Math.max(seen.size, waitingCount) > statesMax) return { kind: "unknown", stuck };
    if (state.read === -1) chooseRead(state);
    else if (state.deferred === -1) pickCertain(state);
    else pickOptional(state);
  }
  return { kind: isComplete ? "none" : "unknown", stuck };

  function offer(offered: State): void {
    steps++;
    const wrongCount = wrongAccounts(offered).length;
    const isMatched = offered.read !== -1 && offered.balances !== null && wrongCount === 0;
    const state = isMatched ? withReadPlaced(offered) : offered;
    const { first, placed, read, ended, early, used, usedCount, pickCount, balances, deferred } = state;
    // With unknown initial balances, the same transfers can lead to different balances, so the key must include them.
    const origin = initial === null ? balances?.join() : "";
    const key = `${first} ${placed.join()} ${read} ${ended} ${early.join()} ${used.toString(32)} ${deferred} ${origin}`;
    if (seen.has(key)) return;
    seen.add(key);
    const cost =
      COST.read * (first + placed.length) +
      COST.pick * pickCount +
      COST.wrongBalance * wrongCount +
      COST.indeterminate * (usedCount + Number(deferred !== -1));
    pushTo(byCost, cost, state);
    cheapest = Math.min(cheapest, cost);
    waitingCount++;
  }

  function dropExpensive(): void {
    seen.clear();
    for (const [cost, states] of byCost) {
      if (cost <= cheapest + COST_KEPT) continue;
      byCost.delete(cost);
      waitingCount -= states.length;
      isComplete = false;
    }
  }

  /** The return of the first unordered read. No operation called after it can be ordered next. */
  function horizon({ first }: State): number {
    return (reads[first] as Read).returnAt;
  }

  function wrongAccounts({ read, balances }: State): number[] {
    const wrong: number[] = [];
    if (read === -1 || balances === null) return wrong;
    const wanted = (reads[read] as Read).balances;
    for (let account = 0; account < wanted.length; account++) {
      if (balances[account] !== wanted[account]) wrong.push(account);
    }
    return wrong;
  }

  function chooseRead(state: State): void {
    const choices = openReads(state.first, horizon(state))
      .filter((read) => !state.placed.includes(read))
      .map((read) => advanced({ ...state, read }, (reads[read] as Read).callAt));
    // A read that matches the current balances can always go first, so the other choices need not be tried.
    const free = choices.find(
      (each) =>
        each.balances !== null && each.balances === state.balances && wrongAccounts(each).length === 0,
    );
    for (const choice of free === undefined ? choices.reverse() : [free]) offer(choice);
  }

  function pickCertain(state: State): void {
    const open = openTransfers(state.ended, horizon(state)).filter((index) => !state.early.includes(index));
    let picks = open;
    if (state.balances === null) offer(withReadPlaced(state));
    else {
      const choices = wrongAccounts(state).map((account) => ({
        account,
        helping: open.filter((index) => helps(certain[index] as Transfer, state, account)),
      }));
      const { account, helping } = choices.reduce((a, b) => (b.helping.length < a.helping.length ? b : a));
      if ((optional[0]?.callAt ?? Infinity) < horizon(state)) offer({ ...state, deferred: account });
      picks = helping;
    }
    for (const index of picks.reverse()) {
      const early = [...state.early, index].sort((a, b) => a - b);
      offer(withTransfer({ ...state, early }, certain[index] as Transfer));
    }
  }

  function pickOptional(state: State): void {
    const tried = new Set<string>();
    for (const [index, transfer] of optional.entries()) {
      if (transfer.callAt >= horizon(state)) break;
      if (!helps(transfer, state, state.deferred)) continue;
      const bit = 1n << BigInt(index);
      // Among equal transfers only the earliest is tried, since it can replace any later one.
      const kind = `${transfer.from} ${transfer.to} ${transfer.amount}`;
      if ((state.used & bit) !== 0n || tried.has(kind)) continue;
      tried.add(kind);
      offer(
        withTransfer(
          { ...state, used: state.used | bit, usedCount: state.usedCount + 1, deferred: -1 },
          transfer,
        ),
      );
    }
  }

  function helps({ from, to }: Transfer, { read, balances }: State, account: number): boolean {
    const isShort = (balances?.[account] as number) < ((reads[read] as Read).balances[account] as number);
    return account === (isShort ? to : from);
  }

  function withTransfer(state: State, transfer: Transfer): State {
    const balances = state.balances === null ? null : apply([...state.balances], transfer);
    return advanced({ ...state, balances, pickCount: state.pickCount + 1 }, transfer.callAt);
  }

  /** Applies the acknowledged transfers that had ended before `at`. */
  function advanced(state: State, at: number): State {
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

  function withReadPlaced(state: State): State {
    const placed = [...state.placed, state.read].sort((a, b) => a - b);
    let { first } = state;
    for (; placed[0] === first; first++) placed.shift();
    return {
      ...state,
      first,
      placed,
      read: -1,
      pickCount: 0,
      balances: (reads[state.read] as Read).balances,
    };
  }
}

function apply(balances: number[], { from, to, amount }: Transfer): number[] {
  balances[from] = (balances[from] as number) - amount;
  balances[to] = (balances[to] as number) + amount;
  return balances;
}

/** Creates a function that lists the intervals from an index on that begin before a time, without scanning all the others. */
function createOpenFinder(intervals: readonly Interval[]): (from: number, before: number) => number[] {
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

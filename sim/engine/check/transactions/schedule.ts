import { at } from "./columns.ts";
import type { Order } from "./cycle.ts";
import type { Evidence } from "./evidence.ts";
import type { Moments } from "./place-graph.ts";
import { createRegisterStore } from "./register-store.ts";
import type { Versions } from "./versions.ts";

export interface Scheduling {
  readonly moments: Moments;
  readonly order: Order;
  /** How far from the order of time transactions may take effect, in places of the history; 0 where that counts. */
  readonly slack: number;
}

export type Scheduled =
  | { readonly kind: "found" }
  /** Each of these transactions waits for the next one. */
  | { readonly kind: "stuck"; readonly circle: readonly number[] };

/** Moves that a search may make without progress. */
const MOVES_MAX = 300_000;

/** As many places of the history as an order that was tried is less likely. */
const TRIED_COST = 20;

/** Circles without progress before a search begins anew, and how many entries it goes back then. */
const ATTEMPTS_MAX = 30;
const BACK = 40;
const CHANCE_COST = 20;

/** How many more transactions are looked at once there is one that may go on. */
const LOOKED_MAX = 64;

/** Why a transaction cannot go on. */
interface Wait {
  readonly for: number;
  /** What would end the wait, where that is possible: the first comes before the second. */
  readonly option: readonly [first: number, later: number] | null;
}

/**
 * Lets transactions take effect one after the other, as a database would that is right: each when all that it read is
 * there, and before that is replaced. Where several might write a key next it takes the first. If that ends in a circle of
 * transactions that wait for each other it goes back, and remembers who has to come first. A whole order proves the level,
 * in time nearly linear. Without one it is not known to be broken.
 */
export function schedule(
  evidence: Evidence,
  versions: Versions,
  { moments, order, slack }: Scheduling,
): Scheduled {
  const { begins, ends, clients, clientNames, kinds, owners, count } = evidence.log;
  const inOrder = Array.from({ length: count }, (_, each) => each)
    .filter((each) => evidence.isCommitted[each] === 1)
    .sort((a, b) => (begins[a] as number) - (begins[b] as number) || a - b);
  const store = createRegisterStore(evidence, versions, moments, inOrder);
  const before = clientOrder();
  /** What was learned: by transaction, those that must come before it, and whether there was no other way. */
  const learned = new Map<number, Map<number, boolean>>();
  const triedCounts = new Map<string, number>();
  /** Of what was learned since there was progress, what may be wrong. */
  let uncertain: (readonly [first: number, later: number])[] = [];
  let least = store.left;
  /** Since there was progress. */
  let moves = 0;
  let attempts = 0;
  let restarts = 0;

  while (store.left > 0) {
    const chosen = choose();
    if (chosen !== undefined) {
      store.advance(chosen);
      moves++;
      if (store.left < least) noteProgress();
      continue;
    }
    const waits = findCircle();
    const options = waits.flatMap(({ option }) => (option === null ? [] : [option]));
    if (options.length === 0 || moves > MOVES_MAX)
      return { kind: "stuck", circle: waits.map((wait) => wait.for) };
    const [first, later] = options.reduce((best, option) => (costOf(option) < costOf(best) ? option : best));
    learn(first, later, options.length === 1);
    if (++attempts > ATTEMPTS_MAX) restart(++restarts);
  }
  return { kind: "found" };

  function noteProgress(): void {
    least = store.left;
    moves = 0;
    attempts = 0;
    restarts = 0;
    uncertain = [];
  }

  /** How unlikely an order is by the times, and by how often it was tried. */
  function costOf([first, later]: readonly [number, number]): number {
    const tried = triedCounts.get(`${first} ${later}`) ?? 0;
    const chance = restarts === 0 ? 0 : hashOf(first, later, restarts) % (CHANCE_COST * restarts);
    return (begins[first] as number) - (begins[later] as number) + TRIED_COST * tried + chance;
  }

  /** Forgets what was only tried, goes back further each time, and leaves more to chance. */
  function restart(number: number): void {
    attempts = 0;
    const until = Math.max(0, store.doneCount - BACK * number);
    while (store.doneCount > until) store.takeBack();
    triedCounts.clear();
    for (const [first, later] of uncertain) learned.get(later)?.delete(first);
    uncertain = [];
  }

  /** Goes back to before the later one took effect. */
  function learn(first: number, later: number, isCertain: boolean): void {
    const name = `${first} ${later}`;
    triedCounts.set(name, (triedCounts.get(name) ?? 0) + 1);
    learned.get(first)?.delete(later);
    if (!isCertain) uncertain.push([first, later]);
    learned.set(later, (learned.get(later) ?? new Map<number, boolean>()).set(first, isCertain));
    while (!store.isWaiting(later)) store.takeBack();
  }

  /** The next transaction to schedule. It prefers one that rules out no order by proceeding at once. */
  function choose(): number | undefined {
    let whole: number | undefined;
    /** One that could read already, but not write. */
    let half: number | undefined;
    let seen = 0;
    let firstEnd = Number.POSITIVE_INFINITY;
    for (let each = store.first(); each !== -1; each = store.after(each)) {
      if ((begins[each] as number) > firstEnd + slack || (whole !== undefined && ++seen > LOOKED_MAX)) break;
      firstEnd = Math.min(firstEnd, ends[each] as number);
      if (!store.isWaiting(each)) {
        if (store.canWrite(each)) return each;
      } else if (isFree(each) && store.canRead(each)) {
        if (!store.writesBlindly(each)) return each;
        if (moments === "one" || store.canWrite(each)) whole ??= each;
        else half ??= each;
      }
    }
    return whole ?? half;
  }

  /** Whether what must come before it is done, as far as clients and what was learned have a say. */
  function isFree(each: number): boolean {
    const earlier = before[each] as number;
    if (order !== "none" && earlier !== -1 && !store.isDone(earlier)) return false;
    for (const first of learned.get(each)?.keys() ?? []) if (!store.isDone(first)) return false;
    return true;
  }

  /** Follows who waits for whom until that comes back. */
  function findCircle(): Wait[] {
    const waits: Wait[] = [];
    const places = new Map<number, number>();
    let each = store.first();
    while (!places.has(each)) {
      places.set(each, waits.length);
      const wait = waitOf(each);
      if (wait === null) return waits;
      waits.push(wait);
      each = wait.for;
    }
    return waits.slice(places.get(each));
  }

  function waitOf(each: number): Wait | null {
    const earlier = before[each] as number;
    if (store.isWaiting(each)) {
      if (order !== "none" && earlier !== -1 && !store.isDone(earlier)) return { for: earlier, option: null };
      for (const [other, isCertain] of learned.get(each) ?? []) {
        if (!store.isDone(other)) return { for: other, option: isCertain ? null : [each, other] };
      }
      const first = firstToEnd(begins[each] as number);
      if (first !== -1) return { for: first, option: null };
      // A version is not replaced before all have read it.
      const absent = store.absentVersion(each);
      if (absent !== -1) return { for: at(owners, absent), option: null };
      const holder = moments === "two" ? store.holderFor(each) : -1;
      if (holder !== -1) return { for: holder, option: [each, holder] };
    }
    const missed = store.missedVersion(each);
    if (missed === null) return null;
    const { version, reader } = missed;
    const isFirst =
      version >= kinds.length || store.hasRead(each, version) || comesBefore(at(owners, version), each);
    return { for: reader, option: isFirst ? null : [each, at(owners, version)] };
  }

  /** One that is not done and had ended long enough before a moment; -1 for none. */
  function firstToEnd(begin: number): number {
    for (let each = store.first(); each !== -1; each = store.after(each)) {
      if ((begins[each] as number) >= begin) return -1;
      if ((ends[each] as number) + slack < begin) return each;
    }
    return -1;
  }

  function comesBefore(one: number, other: number): boolean {
    return (
      (ends[one] as number) + slack < (begins[other] as number) || (order !== "none" && before[other] === one)
    );
  }

  /** What each client had ended before; -1 for its first. */
  function clientOrder(): Int32Array {
    const latest = new Int32Array(clientNames.length).fill(-1);
    const found = new Int32Array(count).fill(-1);
    for (const each of inOrder) {
      const client = clients[each] as number;
      found[each] = latest[client] as number;
      if (ends[each] !== Number.POSITIVE_INFINITY) latest[client] = each;
    }
    return found;
  }
}

/** The same for the same numbers, and else as good as random. */
function hashOf(one: number, other: number, more: number): number {
  let hash = Math.imul(one, 0x9e3779b1) ^ Math.imul(other, 0x85ebca6b) ^ Math.imul(more, 0xc2b2ae35);
  hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d);
  return (hash ^ (hash >>> 13)) >>> 0;
}

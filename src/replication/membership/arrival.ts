/**
 * How a node gets its votes that started with an empty memory.
 *
 * It cannot know whether it is new or has forgotten what it confirmed. So it votes on nothing at first, and asks all other
 * members for what they hold. Most of the time that is enough, and it has caught up (see `CatchUpWatch`). Otherwise, when
 * each of them has given all that it has, or is down and holds nothing, waiting is of no use:
 *
 * - _Nobody remembers an earlier incarnation of it_: there is nothing to catch up with. So it is for a new node, and for all when
 *   a cluster starts, or has lost everything.
 * - _Too few remember._ Of some keys, or of all, a majority of the replicas has forgotten what it confirmed. What is left may
 *   have been replaced, and nobody can tell. When that has lasted for a while, the node deletes what is left of these keys,
 *   by a tombstone that is newer. It then votes on them, and the others catch up with it. Since no majority could vote on
 *   these keys, nobody has written them meanwhile.
 *
 * Silence is no answer: who is cut off may remember. But where everybody else has an empty memory, and too few are silent to
 * vote among themselves, whatever they remember is of no use any more. So after a while their incarnations are declared over: when
 * they are back, they hear of that, forget everything and catch up.
 *
 * And an answer is outdated when it comes: while the second member answers, the first may have begun to vote. So a roll
 * call, begun after everybody has answered, must find the same incarnations in the same state; then there was a moment at which
 * all of it was true.
 */
import type { Clock } from "@phyxius/clock";
import type { Hooks } from "../../base/hooks.ts";
import type { CatchUpWatch } from "../quorum/catch-up.ts";
import type { Pulled } from "../../base/state.ts";
import type { Rpc } from "../../wire/transport/rpc.ts";
import type { Incarnations } from "./incarnations.ts";
import type { Membership } from "./membership.ts";
import { endOf, isEnd } from "./incarnation-numbers.ts";
import { isSame, RollCall, type Standings } from "./roll-call.ts";
import { createSilence } from "./silence.ts";

export interface Arrival {
  /** Asks whoever has not answered. Harmless at any time, and nothing once it may vote on every key. */
  ask(): void;
  /** Begins from nothing, in another incarnation. */
  startOver(): void;
  stop(): void;
}

export interface ArrivalOptions {
  readonly self: string;
  readonly clock: Clock;
  readonly rpc: Rpc;
  readonly membership: Membership;
  readonly incarnations: Incarnations;
  readonly catchUp: CatchUpWatch;
  readonly hooks: Hooks;
  /** False: it can only catch up. */
  readonly isPossible: boolean;
  /** How many must be there, this node among them, for anybody to be served. */
  readonly quorum: number;
  /** How many may be silent so that everybody else can go on without them. */
  readonly silentMax: number;
  readonly silenceMs: number;
  readonly retryMs: number;
  /** For how long too few must have remembered: while the node votes on nothing, and while it votes on some keys. */
  readonly patienceMs: { readonly blank: number; readonly partial: number };
  /** Takes over what the peer holds. @param isAgain it may not have heard of it */
  readonly pull: (peer: string, isAgain: boolean) => void;
  /** Deletes what is left of keys on which it may not vote. */
  readonly bury: () => void;
  /**
   * Drops what it was given so far of keys on which it may not vote: that may have been replaced by what nobody has any more.
   * What counts is sent again. Of the others it may have confirmed something already.
   */
  readonly clear: () => void;
}

type Gifts = ReadonlyMap<string, Pulled | null>;

export function createArrival(options: ArrivalOptions): Arrival {
  const { self, clock, rpc, membership, incarnations, catchUp, hooks } = options;
  let call: RollCall | null = null;
  let askedMs: number | null = null;
  const silence = createSilence({
    clock,
    limitMs: options.silenceMs,
    retryMs: options.retryMs,
    ask: () => (catchUp.isDone() ? silence.stop() : ask()),
  });
  let stuckSinceMs: number | null = null;

  /** Null where it is down. */
  function giftOf(node: string): Pulled | null | undefined {
    if (incarnations.isDown(node)) return null;
    const gift = catchUp.lastGift(node);
    return gift !== undefined && gift.incarnation < incarnations.latestOf(node) ? undefined : gift;
  }

  /** What each other member gave in its present incarnation, if it has answered. */
  function giftsOfAll(): Gifts {
    const gifts = new Map<string, Pulled | null>();
    for (const node of membership.others) {
      const gift = giftOf(node);
      if (gift !== undefined) gifts.set(node, gift);
    }
    return gifts;
  }

  function remembers(giver: string, { missing, known, hadNothing }: Pulled): boolean {
    const isBlank = missing.includes(giver);
    return !isBlank && hadNothing !== true && known.some(({ node }) => node === self);
  }

  function isOver(node: string): boolean {
    return incarnations.isDown(node) && isEnd(incarnations.latestOf(node));
  }

  /**
   * Whether somebody has restarted since the cluster began: then the others may be empty by chance, and the silent one may
   * have all that is needed.
   */
  function hasRestarted(): boolean {
    const isKnown = membership.others.some((node) =>
      giftOf(node)?.known.some((known) => known.node === self),
    );
    return isKnown || incarnations.seenRestarted().length > 0;
  }

  /**
   * Declares the incarnations of those over who do not answer the roll call, if it is right to go on without them. Who has answered
   * may have begun to vote since, or be cut off as well; so all of them are asked once more, and must answer soon.
   */
  function dropSilent({ standings }: RollCall): void {
    const present = [...standings.keys()].filter((node) => !incarnations.isDown(node));
    const silent = membership.others.filter((node) => !isOver(node) && !standings.has(node));
    const count = silent.length + membership.others.filter(isOver).length;
    if (present.length === 0 || !catchUp.isBlank() || count > options.silentMax) return;
    if (hasRestarted() && !silence.hasLasted(options.patienceMs.blank)) return;
    call?.end();
    callAll(present, (found) => {
      const isEmpty = [...found].every(([node, standing]) => standing?.missing.includes(node) === true);
      const isLate = silence.hasLasted(silence.limitMs);
      silence.end();
      if (!isEmpty || isLate) return;
      hooks.sometimes("declared-over");
      for (const node of silent) incarnations.declareOver(node, endOf(incarnations.latestOf(node), clock));
    });
  }

  function consider(): void {
    if (catchUp.isDone()) call?.end();
    if (catchUp.isDone()) return;
    const isChanging = membership.configuration.previous !== null;
    if (call !== null && !call.isOver) {
      if (silence.isOverLimit() && !isChanging) dropSilent(call);
      return;
    }
    const gifts = giftsOfAll();
    if (gifts.size < membership.others.length) {
      // Who has answered before may be silent now.
      if (silence.isOverLimit() && !isChanging) askWhetherToBegin(gifts, false);
      return;
    }
    const present = [...gifts].flatMap(([node, gift]) => (gift === null ? [] : [{ node, gift }]));
    const isForgotten = !present.some(({ node, gift }) => remembers(node, gift));
    // When somebody comes, all will ask again.
    const isAlone = present.length + 1 < options.quorum;
    if (isForgotten) stuckSinceMs = null;
    // While members change, new ones have yet to take over what they own. That is no reason to delete it.
    if (isAlone || (!isForgotten && (isChanging || !hasLasted(present)))) return;
    askWhetherToBegin(gifts, isForgotten);
  }

  function askWhetherToBegin(gifts: Gifts, isForgotten: boolean): void {
    const over = membership.others.filter(isOver);
    const others = membership.others.filter((node) => !over.includes(node));
    callAll(others, (found) => {
      silence.end();
      const changed = [...found].filter(([node, standing]) => !isSame(gifts.get(node), standing));
      if (changed.length === 0 && over.every(isOver)) begin(isForgotten, gifts);
      else for (const [node, standing] of changed) if (standing !== null) options.pull(node, false);
    });
  }

  function callAll(nodes: readonly string[], onEnd: (found: Standings) => void): void {
    silence.begin();
    const over = membership.others
      .filter(isOver)
      .map((node) => ({ node, incarnation: incarnations.latestOf(node) }));
    call = new RollCall(rpc, nodes, over, onEnd);
    call.send();
  }

  /** Of several who are stuck one begins, and the others catch up with it: the first by name, or the next if it does not. */
  function hasLasted(present: readonly { readonly node: string; readonly gift: Pulled }[]): boolean {
    const { monoMs } = clock.now();
    stuckSinceMs ??= monoMs;
    const before = present.filter(({ node, gift }) => node < self && gift.missing.length > 0).length;
    const { blank, partial } = options.patienceMs;
    return monoMs - stuckSinceMs >= (catchUp.isBlank() ? blank : partial) * (before + 1);
  }

  function begin(isForgotten: boolean, gifts: Gifts): void {
    if (catchUp.isDone()) return;
    const voters = [...gifts].flatMap(([node, gift]) =>
      gift === null || gift.missing.includes(node) ? [] : [node],
    );
    // While members change, it may have reported already that it has taken over what it owns.
    if (!isForgotten) options.bury();
    else if (membership.configuration.previous === null) options.clear();
    if (isForgotten) incarnations.forgetEarlier(voters.length === 0);
    hooks.sometimes(isForgotten ? "began-blank" : "began-anew");
    catchUp.begin(isForgotten);
    if (isForgotten) for (const node of voters) options.pull(node, false);
  }

  function ask(): void {
    if (catchUp.isDone() || !options.isPossible) return;
    const { monoMs } = clock.now();
    const isAgain = askedMs !== null && monoMs - askedMs >= options.retryMs;
    if (isAgain || askedMs === null) askedMs = monoMs;
    if (isAgain && call?.isOver === false) call.send();
    if (isAgain) silence.noteAsked();
    for (const node of membership.others) {
      if (incarnations.isDown(node)) continue;
      const gift = catchUp.lastGift(node);
      const isWhole = gift?.incarnation === incarnations.latestOf(node) && gift.missing.length === 0;
      if (!isWhole) options.pull(node, isAgain);
    }
    consider();
  }

  if (options.isPossible) {
    // It can catch up with the new members, so it has to be stuck for as long again.
    membership.onMove(() => (stuckSinceMs = null));
    catchUp.onProgress(consider);
    incarnations.onChange(() => {
      silence.end();
      if (call?.others.some(isOver) === true) call.end();
      if (askedMs !== null) ask();
    });
  }
  return {
    ask,
    stop: () => silence.stop(),
    startOver() {
      silence.end();
      // Whoever is declared over again and again is on a slow network, and must not do the same to others.
      silence.doubleLimit();
      ask();
    },
  };
}

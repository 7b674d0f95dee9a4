/**
 * Decides when a node that started with empty memory may vote.
 *
 * The node cannot know whether it is new or has forgotten writes that it acknowledged. So at first it does not vote, and pulls
 * the records of all other members. Usually that lets it catch up (see `CatchUpWatch`). If it has not caught up although every
 * member has sent everything or is down, waiting is pointless. There are two cases:
 *
 * - No member remembers an earlier incarnation of the node, so there is nothing to catch up on. This holds for a new node, and
 * for
 *   all nodes when a cluster starts or has lost everything.
 * - A majority of some keys' replicas has lost its data, so the surviving records may be outdated. After a while, the node
 * deletes
 *   them with newer tombstones and starts voting, and the others catch up from it. No write can have happened meanwhile, because
 *   those keys had no voting majority.
 *
 * A silent member may be partitioned and still have data. But if all other members are empty, and the silent ones are too few for
 * a quorum, that data is unusable. After a while their incarnations are declared over. When they return, they discard everything.
 *
 * Responses can be outdated: the first member may start voting while the second responds. So a final roll call must find the same
 * incarnations in the same state, which proves that all responses were true at one moment.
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
  /** Pulls from the members that have not responded. Safe to call at any time; does nothing once the node has caught up. */
  ask(): void;
  /** Restarts the procedure for a new incarnation of this node. */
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
  /** If false, the node can gain its vote only by catching up. */
  readonly isPossible: boolean;
  /** The number of nodes, including this one, that must be up to serve any request. */
  readonly quorum: number;
  /** The largest number of silent members that the rest may go on without. */
  readonly silentMax: number;
  readonly silenceMs: number;
  readonly retryMs: number;
  /** How long to wait before giving up on lost data: `blank` if the node can vote on no key, `partial` if it can on some. */
  readonly patienceMs: { readonly blank: number; readonly partial: number };
  /**
   * Copies the peer's records.
   * @param isAgain whether to resend the request of a pull in progress
   */
  readonly pull: (peer: string, isAgain: boolean) => void;
  /** Writes tombstones over the remaining records of the keys on which this node may not vote. */
  readonly bury: () => void;
  /**
   * Drops the records received so far for keys on which this node may not vote, since lost writes may have replaced them. Valid
   * records are pulled again. Other keys are kept, because the node may already have acknowledged writes to them.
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

  /** Returns the result of the last pull from the node's current incarnation: null if it is down, undefined if there is none. */
  function giftOf(node: string): Pulled | null | undefined {
    if (incarnations.isDown(node)) return null;
    const gift = catchUp.lastGift(node);
    return gift !== undefined && gift.incarnation < incarnations.latestOf(node) ? undefined : gift;
  }

  /** Returns the pull results of all other members that have responded or are down. */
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
   * Whether any node has restarted since the cluster began. If so, the responding nodes may be empty by coincidence, and a silent
   * one may have all the data.
   */
  function hasRestarted(): boolean {
    const isKnown = membership.others.some((node) =>
      giftOf(node)?.known.some((known) => known.node === self),
    );
    return isKnown || incarnations.seenRestarted().length > 0;
  }

  /**
   * Declares the incarnations of silent members over, if it is safe to go on without them. The other members may have started
   * voting or been cut off since they responded, so they must first respond promptly to another roll call.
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
      // A member that responded earlier may be silent by now.
      if (silence.isOverLimit() && !isChanging) askWhetherToBegin(gifts, false);
      return;
    }
    const present = [...gifts].flatMap(([node, gift]) => (gift === null ? [] : [{ node, gift }]));
    const isForgotten = !present.some(({ node, gift }) => remembers(node, gift));
    // Without a quorum, wait. When another node starts, every node pulls again.
    const isAlone = present.length + 1 < options.quorum;
    if (isForgotten) stuckSinceMs = null;
    // During a membership change, new members still lack their records, which is no reason to delete them.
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

  /** Whether this node has been stuck for long enough to give up. Stuck nodes wait in order of their names, so that only one does. */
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
    // Keep the records during a membership change, because this node may already have reported its handover as complete.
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
    // The new members may allow this node to catch up, so restart the wait.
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
      // A node that is repeatedly declared over is on a slow network, so it should be more patient with others.
      silence.doubleLimit();
      ask();
    },
  };
}

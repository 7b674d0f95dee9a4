/**
 * One load of a key at a time in the whole cluster. Whoever is about to call a loader asks one replica of the key for its turn.
 * That one gives it to the first and lets the others wait, until the load is over and stored; then they find the value
 * in the cache. If it was not stored the next one has its turn.
 *
 * Nothing but the number of loads depends on it: what is stored, and what is read, is ordered by the policy as ever. So it may
 * be forgotten when that replica restarts, and two nodes that take different replicas for the first both load.
 */
import { EffectTimeoutError } from "@phyxius/effect";
import { CacheError } from "../base/errors.ts";
import type { PolicyKit } from "../replication/policy-kit.ts";
import type { PolicyReply, PolicyRequest } from "../base/messages.ts";
import type { Operations } from "./operations.ts";

export interface LoadTurns {
  /** Resolves when it is this node's turn, when what another node loaded is stored, or after `waitMs`. */
  take(key: string, waitMs: number): Promise<void>;
  /** The load is over, or there was none. Also to be called by who waited in vain. */
  end(key: string, isStored: boolean): void;
  /** Answers a peer that asks for a turn, or has ended its own; null for later. */
  answer(from: string, request: PolicyRequest): PolicyReply | null;
}

/** The kind of a request for a turn, and that of the word that one is over. */
const TAKE = "load-turn";
const END = "load-over";

/** Whoever asks for a key, which nobody loads any more, clears away so many others of that sort. */
const CLEARED = 4;

interface Asker {
  readonly from: string;
  readonly request: PolicyRequest;
}

interface Turn {
  readonly holder: string;
  /** Which incarnation of the holder. */
  readonly incarnation: number;
  /** Monotonic time. */
  readonly untilMs: number;
  /** By the numbers of their requests. */
  readonly waiting: Map<string, Asker>;
}

export function isLoadTurn({ kind }: PolicyRequest): boolean {
  return kind === TAKE || kind === END;
}

export function createLoadTurns(kit: PolicyKit, operations: Operations): LoadTurns {
  const { self, clock, incarnation, incarnations, membership, rpc, state } = kit;
  const turns = new Map<string, Turn>();

  /** Who gives the turns of the key, as far as this node knows. */
  function giverOf(key: string): string {
    const { nodes } = state.deref();
    const replicas = membership.ownersOf(key);
    const isThere = (replica: string): boolean =>
      nodes.get(replica)?.isSuspected !== true && !incarnations.isDown(replica);
    return replicas.find(isThere) ?? replicas[0] ?? self;
  }

  function requestOf(kind: string, key: string, body: PolicyRequest["body"]): PolicyRequest {
    return { type: "policy", incarnation, request: rpc.nextRequest(), kind, key, record: null, body };
  }

  function go({ request, incarnation: requester }: PolicyRequest): PolicyReply {
    const { restarted: known } = incarnations;
    return { type: "policy-reply", incarnation, request, requester, known, record: null, body: null };
  }

  function isOver({ holder, incarnation, untilMs }: Turn, nowMs: number): boolean {
    return nowMs >= untilMs || incarnations.latestOf(holder) > incarnation;
  }

  function give(key: string, { from, request }: Asker, waiting: Turn["waiting"]): PolicyReply {
    const lastsMs = Number(request.body);
    turns.delete(key);
    turns.set(key, {
      holder: from,
      incarnation: request.incarnation,
      untilMs: clock.now().monoMs + lastsMs,
      waiting,
    });
    return go(request);
  }

  function answerTake(from: string, request: PolicyRequest): PolicyReply | null {
    const { key } = request;
    const { monoMs } = clock.now();
    let cleared = 0;
    for (const [other, turn] of turns) {
      if (cleared++ === CLEARED || !isOver(turn, monoMs)) break;
      if (other !== key) turns.delete(other);
    }
    const turn = turns.get(key);
    const id = `${from} ${request.request}`;
    if (turn === undefined) return give(key, { from, request }, new Map());
    turn.waiting.delete(id);
    if (turn.holder === from || isOver(turn, monoMs)) return give(key, { from, request }, turn.waiting);
    turn.waiting.set(id, { from, request });
    return null;
  }

  function answerEnd(from: string, key: string, isStored: boolean): void {
    const turn = turns.get(key);
    if (turn === undefined) return;
    for (const [id, asker] of turn.waiting) if (asker.from === from) turn.waiting.delete(id);
    if (turn.holder !== from) return;
    turns.delete(key);
    for (const [id, asker] of turn.waiting) {
      turn.waiting.delete(id);
      if (isStored) kit.reply(asker.from, go(asker.request));
      else {
        kit.reply(asker.from, give(key, asker, turn.waiting));
        return;
      }
    }
  }

  return {
    async take(key, waitMs) {
      const operation = operations.begin("load", key, waitMs);
      operation.waitsForGone = false;
      try {
        await operations.run(operation, async (running) => {
          const request = requestOf(TAKE, key, waitMs);
          await kit.gather(running, { targets: [giverOf(key)], needed: 1, request }).ended;
        });
      } catch (error) {
        // It has waited long enough, or there is nobody to ask.
        if (!(error instanceof EffectTimeoutError || error instanceof CacheError)) throw error;
      }
    },

    end(key, isStored) {
      const giver = giverOf(key);
      if (giver === self) answerEnd(self, key, isStored);
      else rpc.send(giver, rpc.encode(requestOf(END, key, isStored)));
    },

    answer(from, request) {
      if (request.kind === TAKE) return answerTake(from, request);
      answerEnd(from, request.key, request.body === true);
      return null;
    },
  };
}

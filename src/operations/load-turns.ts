/**
 * Allows one load per key at a time in the whole cluster. Before it calls a loader, a node requests a turn
 * from one replica of the key. That replica grants the first request and holds the others until the value is
 * stored, so that they find it in the cache. If the value was not stored, the next waiter gets the turn.
 *
 * This only reduces the number of loads, and the policy still orders all reads and writes. So it is harmless
 * if that replica restarts and forgets its turns, or if two nodes choose different replicas and both load.
 */
import { EffectTimeoutError } from "@phyxius/effect";
import { CacheError } from "../base/errors.ts";
import { isFlushable } from "../base/key-names.ts";
import type { PolicyKit } from "../replication/policy-kit.ts";
import type { PolicyReply, PolicyRequest } from "../base/messages.ts";
import type { Operations } from "./operations.ts";
import type { RequestContext } from "../base/request-context.ts";

export interface LoadTurns {
  /** Resolves when this node may load the key, when another node has stored the value, or after `waitMs`. */
  take(key: string, waitMs: number, context?: RequestContext): Promise<void>;
  /**
   * Ends this node's turn. It must be called after every `take`, even if that timed out or nothing was
   * loaded.
   */
  end(key: string, isStored: boolean): void;
  /**
   * Handles a peer's request to take or end a turn. Returns null if the response comes later, or none is
   * needed.
   */
  answer(from: string, request: PolicyRequest): PolicyReply | null;
  /** Call this for every load outside of namespaces, also for one that takes no turn. */
  noteLoad(): void;
  /** Whether this node has ever loaded such a key, or was asked for a turn to do so. */
  hasSeenLoads(): boolean;
}

const TAKE = "load-turn";
const END = "load-over";

/**
 * Each request for permission to load a key also removes up to this many expired permissions of other keys.
 */
const EXPIRED_REMOVED_MAX = 4;

interface TurnRequest {
  readonly from: string;
  readonly request: PolicyRequest;
}

interface Turn {
  readonly holder: string;
  /** The holder's incarnation. A restart of the holder ends its turn. */
  readonly incarnation: number;
  /** When the turn expires, by the monotonic clock. */
  readonly untilMs: number;
  /** The requests that wait for this turn, keyed by sender and request number. */
  readonly waiting: Map<string, TurnRequest>;
}

export function isLoadTurn({ kind }: { kind: string }): boolean {
  return kind === TAKE || kind === END;
}

/** Returns the node that grants turns for the key: its first replica that appears to be up. */
function grantorOf({ self, state, membership, incarnations }: PolicyKit, key: string): string {
  const { nodes } = state.deref();
  const replicas = membership.ownersOf(key);
  const isThere = (replica: string): boolean =>
    nodes.get(replica)?.isSuspected !== true && !incarnations.isDown(replica);
  return replicas.find(isThere) ?? replicas[0] ?? self;
}

export function createLoadTurns(kit: PolicyKit, operations: Operations): LoadTurns {
  const { self, clock, incarnation, incarnations, rpc } = kit;
  const turns = new Map<string, Turn>();
  let hasSeenLoads = false;

  function requestOf(kind: string, key: string, body: PolicyRequest["body"]): PolicyRequest {
    return { type: "policy", incarnation, request: rpc.nextRequest(), kind, key, record: null, body };
  }

  function grantReply({ request, incarnation: requester }: PolicyRequest): PolicyReply {
    const { restarted: known } = incarnations;
    return { type: "policy-reply", incarnation, request, requester, known, record: null, body: null };
  }

  function isOver({ holder, incarnation, untilMs }: Turn, nowMs: number): boolean {
    return nowMs >= untilMs || incarnations.latestOf(holder) > incarnation;
  }

  function grant(key: string, { from, request }: TurnRequest, waiting: Turn["waiting"]): PolicyReply {
    const lastsMs = Number(request.body);
    turns.delete(key);
    turns.set(key, {
      holder: from,
      incarnation: request.incarnation,
      untilMs: clock.now().monoMs + lastsMs,
      waiting,
    });
    return grantReply(request);
  }

  function answerTake(from: string, request: PolicyRequest): PolicyReply | null {
    const { key } = request;
    const { monoMs } = clock.now();
    let cleared = 0;
    for (const [other, turn] of turns) {
      if (cleared++ === EXPIRED_REMOVED_MAX || !isOver(turn, monoMs)) break;
      if (other !== key) turns.delete(other);
    }
    const turn = turns.get(key);
    const id = `${from} ${request.request}`;
    if (turn === undefined) return grant(key, { from, request }, new Map());
    turn.waiting.delete(id);
    if (turn.holder === from || isOver(turn, monoMs)) return grant(key, { from, request }, turn.waiting);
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
      if (isStored) kit.reply(asker.from, grantReply(asker.request));
      else {
        kit.reply(asker.from, grant(key, asker, turn.waiting));
        return;
      }
    }
  }

  return {
    noteLoad: () => void (hasSeenLoads = true),
    hasSeenLoads: () => hasSeenLoads,

    async take(key, waitMs, context) {
      const operation = operations.begin("load", key, waitMs, context);
      operation.waitsForGone = false;
      try {
        await operations.run(operation, async (running) => {
          const request = requestOf(TAKE, key, waitMs);
          await kit.gather(running, { targets: [grantorOf(kit, key)], needed: 1, request }).ended;
        });
      } catch (error) {
        // After a timeout, or if the granting replica is unreachable, go ahead and load the key without its
        // permission.
        if (!(error instanceof EffectTimeoutError || error instanceof CacheError)) throw error;
      }
    },

    end(key, isStored) {
      const grantor = grantorOf(kit, key);
      if (grantor === self) answerEnd(self, key, isStored);
      else rpc.send(grantor, rpc.encode(requestOf(END, key, isStored)));
    },

    answer(from, request) {
      hasSeenLoads ||= isFlushable(request.key);
      if (request.kind === TAKE) return answerTake(from, request);
      answerEnd(from, request.key, request.body === true);
      return null;
    },
  };
}

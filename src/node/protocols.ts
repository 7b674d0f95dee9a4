import { createFollowing } from "../operations/follow-changes.ts";
import type { Operations } from "../operations/operations.ts";
import type { PolicyNode } from "../policies/policy.ts";
import type { BackgroundKit } from "../replication/repair/background.ts";
import { answerBarrier } from "../replication/repair/barrier.ts";
import type { RepairHost } from "../replication/repair/repair.ts";
import type { CacheNode } from "./cache-node.ts";
import type { NodeContext } from "./context.ts";
import type { RequestDispatcher } from "./dispatch.ts";
import { Fencing } from "./fencing.ts";
import { Flusher } from "./flush.ts";
import type { Knowledge } from "./knowledge.ts";
import type { Replication } from "./replication.ts";
import type { StoreListeners } from "./store-listeners.ts";

export interface Protocols extends Pick<
  CacheNode,
  "loadTurns" | "questions" | "noteHit" | "flusher" | "followChanges"
> {
  readonly tendMembers: RepairHost["tendMembers"];
}

export function createProtocols(
  { options, resolved, parts, policy, clock, changes }: NodeContext,
  { membership, incarnations, counts, steps, fence }: Knowledge,
  { reconfiguration }: Replication,
  operations: Operations,
  kit: BackgroundKit,
  { leaseMs = 0 }: PolicyNode,
): Protocols {
  const finishStalledChange = parts.createChangeWatchdog(operations, reconfiguration);
  const loadTurns = parts.createLoadTurns(kit, operations);
  const questions = parts.createQuestions(kit, operations, resolved.limits);
  const sharesHits = options.eviction === "lru" && policy.hasFixedOwners;
  const noteHit = sharesHits ? parts.createHotKeys(kit, { questions, operations, steps }) : null;
  const flusher =
    policy.supportsFlush === true
      ? new Flusher(kit, { counts, steps, operations, questions, loadTurns, reconfiguration, leaseMs })
      : null;
  const fencing = fence && new Fencing(kit, { fence, operations, questions, reconfiguration, policy });
  const followChanges = createFollowing({
    clock,
    membership,
    incarnations,
    questions,
    operations,
    log: changes,
  });
  operations.onEnd(changes.stop);

  function tendMembers(): void {
    finishStalledChange();
    flusher?.tend();
    fencing?.tend();
  }
  return { loadTurns, questions, noteHit, flusher, followChanges, tendMembers };
}

export interface Dispatcher {
  readonly dispatch: RequestDispatcher;
  readonly retire: CacheNode["retire"];
  readonly isRetired: () => boolean;
}

export function createDispatcher(
  { parts, policy, audit }: NodeContext,
  knowledge: Knowledge,
  { watches, near }: StoreListeners,
  { pulls, pullHost }: Replication,
  kit: BackgroundKit,
  policyNode: PolicyNode,
  { loadTurns, questions }: Protocols,
): Dispatcher {
  const { self, incarnation, incarnations, membership, handover, store } = knowledge;
  let isRetired = false;
  const answerOnMembers = parts.createMemberAnswers({
    onAwaited() {
      for (const peer of handover.missing()) if (peer !== self) pulls.urge(peer);
    },
    ...knowledge,
    failStop: kit.failStop,
    mayAccept: (next) => policyNode.mayAcceptChange?.(next) ?? true,
    mayComplete: () => policyNode.mayCompleteChange?.() ?? true,
  });
  const dispatch = parts.createAnswers({
    self,
    incarnation,
    incarnations,
    membership,
    hasFixedOwners: policy.hasFixedOwners,
    policy: policyNode,
    loadTurns,
    onBarrier: (request) => answerBarrier(kit, request),
    questions,
    repair: pullHost,
    watches,
    near,
    onForget({ held }) {
      const evictions = store.drop(held);
      if (evictions > 0) audit.emit({ type: "cache.cleanup.completed", operation: null, evictions });
    },
    answerOnMembers,
    isRetired: () => isRetired,
  });

  function retire(): Promise<unknown> | undefined {
    const finishing = policyNode.retire?.();
    policyNode.alone?.retire?.();
    isRetired = true;
    return finishing instanceof Promise ? finishing : undefined;
  }
  return { dispatch, retire, isRetired: () => isRetired };
}

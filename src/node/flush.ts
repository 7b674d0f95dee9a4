/**
 * Deletes all of a cluster's keys outside of namespaces, at a cost that does not depend on their number. The
 * members agree on a flush as on a membership change, and each node drops those keys when it enters the new
 * epoch: see `docs/decisions/0013-membership.md`.
 *
 * This file has the steps before the vote. It checks that the policies of all nodes support flushes. It
 * also lets running operations finish, since the flush would abort them. That only spares clients an error,
 * and no guarantee depends on it.
 */
import { inBackground, ms, whileRunning } from "@phyxius/clock";
import { EffectInterruptedError, EffectTimeoutError } from "@phyxius/effect";
import { CacheError, IndeterminateError, UnavailableError } from "../base/errors.ts";
import { isFlushable } from "../base/key-names.ts";
import type { CacheRecord } from "../base/record.ts";
import type { Json } from "../base/messages.ts";
import { after, pause } from "../base/timers.ts";
import type { OperationHost } from "../operations/host.ts";
import type { Reconfiguration } from "../replication/membership/reconfiguration.ts";
import { isCount, isObject } from "../replication/policy-bodies.ts";
import type { PolicyKit } from "../replication/policy-kit.ts";
import { decodeWithoutTags } from "../storage/store/stored-value.ts";

/** The private key under which the server finds a cache's `Flusher`. */
export const FLUSH = Symbol.for("cache-sim.flush");

/** Returns the cache's `Flusher`, or null if its policy does not support flushes. */
export function flusherOf(cache: object): Flusher | null {
  return (cache as { readonly [FLUSH]?: Flusher | null })[FLUSH] ?? null;
}

interface FlusherParts extends Pick<
  OperationHost,
  "counts" | "steps" | "operations" | "questions" | "loadTurns"
> {
  readonly reconfiguration: Reconfiguration;
  /** The policy's lease duration (`PolicyNode.leaseMs`). A flush waits this long after it is decided. */
  readonly leaseMs: number;
}

const TOPIC = "cache.flush";
const UNLISTED_TOPIC = "cache.flush.unlisted";
/** The time limits for the steps of a flush, as multiples of `timing.deadlineMs`. */
const TIME_LIMITS = {
  /** The wait for a node's running operations to finish. */
  drain: 1 / 8,
  /** The wait for a node to report that it is ready. */
  answer: 1 / 4,
  /** The longest time for which a node delays new operations while it waits for the flush. */
  hold: 1 / 2,
  flush: 5,
  /** The limit for the whole flush if a membership change has to finish first. */
  change: 60,
};

function mayBeUnlisted({ key, value }: CacheRecord): boolean {
  if (value === null || !isFlushable(key)) return false;
  const { json, staleMs } = decodeWithoutTags(value);
  return json === null || staleMs > 0;
}

export class Flusher {
  private readonly kit: PolicyKit;
  private readonly parts: FlusherParts;
  /** The latest incarnation of each node that is known to support flushes. */
  private supporters: Map<string, number> | null = null;
  private endHold: (() => void) | null = null;

  constructor(kit: PolicyKit, parts: FlusherParts) {
    this.kit = kit;
    this.parts = parts;
    parts.questions.onAsk(TOPIC, async (mustHold, from) => {
      this.note({ [from]: kit.incarnations.latestOf(from) });
      if (mustHold === true) await this.hold();
      return Object.fromEntries([...(this.supporters ?? []), [kit.self, kit.rpc.incarnation]]);
    });
    parts.questions.onAsk(UNLISTED_TOPIC, () => this.mayHaveUnlisted());
    kit.membership.onFlush(() => this.endHold?.());
  }

  /**
   * Whether this node holds so many keys outside of namespaces that a flush is cheaper than deleting each.
   */
  isWorthwhile(): boolean {
    const { counts, steps } = this.parts;
    if (this.kit.state.deref().records.size <= steps.recordsMax) return false;
    const groups = counts.of("")?.groups.values();
    return groups === undefined || [...groups].reduce((sum, [, count]) => sum + count, 0) > steps.recordsMax;
  }

  /**
   * Whether deleting the listed keys may miss something on a node that can be reached. A listing has no stale
   * values, negative entries or running loads.
   */
  async isNecessary(): Promise<boolean> {
    if (this.mayHaveUnlisted()) return true;
    const peers = [...this.kit.state.deref().nodes.keys()];
    const answers = await Promise.all(peers.map((peer) => this.answerOf(peer, UNLISTED_TOPIC, null)));
    return answers.includes(true);
  }

  /** This node may have restarted since the loads, so it also looks at a small store. */
  private mayHaveUnlisted(): boolean {
    if (this.parts.loadTurns.hasSeenLoads()) return true;
    const { records } = this.kit.state.deref();
    return records.size <= this.parts.steps.recordsMax && [...records.values()].some(mayBeUnlisted);
  }

  /**
   * Asks peers in advance whether they support flushes, since a node may be down during one. Call this
   * periodically.
   */
  tend(): void {
    if (this.isWorthwhile()) void this.ask(this.unconfirmedPeers(), false);
  }

  /**
   * Resolves to false, and deletes nothing, if the policy of some node may not support flushes.
   *
   * @throws UnavailableError, IndeterminateError
   */
  async flush(deadlineMs?: number): Promise<boolean> {
    const { operations, reconfiguration, leaseMs } = this.parts;
    const limitMs = deadlineMs ?? this.limitMsOf(reconfiguration.isPending() ? "change" : "flush");
    const untilMs = whileRunning(this.kit.clock).now().monoMs + (deadlineMs ?? Infinity);
    let isProposed = false;
    try {
      const isDone = await operations.task(
        (context) =>
          reconfiguration.flush(context, {
            prepare: async () => {
              const isReady = await this.prepare();
              // If the task has timed out, this pause never resolves. That keeps the flush from being
              // proposed after the caller was told that nothing happened.
              await pause(this.kit.clock, context, 0);
              return isReady;
            },
            onProposed: () => (isProposed = true),
          }),
        limitMs,
      );
      if (isDone) operations.task((context) => reconfiguration.finish(context), null).catch(() => {});
      if (isDone && leaseMs > 0) {
        const leftMs = Math.max(1, Math.floor(untilMs - whileRunning(this.kit.clock).now().monoMs));
        await operations.task(
          (context) => pause(this.kit.clock, context, leaseMs),
          leftMs < leaseMs ? leftMs : null,
        );
      }
      return isDone;
    } catch (error) {
      if (!(error instanceof EffectTimeoutError || error instanceof EffectInterruptedError)) throw error;
      const when =
        error instanceof EffectTimeoutError ? `within ${limitMs} ms` : "before the cache was stopped";
      throw isProposed
        ? new IndeterminateError(
            `too few members confirmed the flush ${when}; it may still happen, so flush again`,
            null,
          )
        : new UnavailableError(`too few members were ready for the flush ${when}; try again later`);
    }
  }

  private async prepare(): Promise<boolean> {
    const { self, state } = this.kit;
    const peers = [...state.deref().nodes.keys()];
    if (this.unconfirmedPeers().length > 0) await this.ask(peers, false);
    if (this.unconfirmedPeers().length > 0) return false;
    await this.ask([self, ...peers], true);
    // Check again, because the responses may have revealed that a node restarted.
    return this.unconfirmedPeers().length === 0;
  }

  /**
   * Returns the peers that are not known to support flushes. Non-members that are down are ignored, since
   * they cannot restore keys.
   */
  private unconfirmedPeers(): string[] {
    const { state, membership, incarnations } = this.kit;
    const running = [...state.deref().nodes.keys()].filter((peer) => !incarnations.isDown(peer));
    return [...new Set([...membership.others, ...running])].filter(
      (peer) => (this.supporters?.get(peer) ?? 0) < incarnations.latestOf(peer),
    );
  }

  private async ask(nodes: readonly string[], mustHold: boolean): Promise<void> {
    const answers = nodes.map(async (node) => {
      const answer = await this.answerOf(node, TOPIC, mustHold);
      if (answer !== null) this.note(answer);
    });
    await Promise.all(answers);
  }

  /** Returns null if the node cannot be reached, or its release does not know the topic. */
  private async answerOf(node: string, topic: string, body: Json): Promise<Json> {
    const { state, incarnations } = this.kit;
    if (incarnations.isDown(node) || state.deref().nodes.get(node)?.isSuspected === true) return null;
    try {
      return await this.parts.questions.askAside(node, topic, body, { deadlineMs: this.limitMsOf("answer") });
    } catch (error) {
      if (error instanceof CacheError) return null;
      throw error;
    }
  }

  private note(answer: Json): void {
    const { supporters } = this;
    this.supporters = new Map();
    for (const peer of this.kit.state.deref().nodes.keys()) {
      const reported = isObject(answer) ? answer[peer] : null;
      this.supporters.set(peer, Math.max(supporters?.get(peer) ?? 0, isCount(reported) ? reported : 0));
    }
  }

  /**
   * Holds back new operations until the flush. Resolves when the running operations have finished, or after a
   * time limit.
   */
  private async hold(): Promise<void> {
    const { clock } = this.kit;
    const { operations } = this.parts;
    const resume = operations.hold();
    if (resume !== null) {
      const timer = after(clock, this.limitMsOf("hold"), () => this.endHold?.());
      this.endHold = () => {
        this.endHold = null;
        timer.cancel();
        resume();
      };
    }
    const untilMs = clock.now().monoMs + this.limitMsOf("drain");
    do await inBackground(clock).sleep(ms(1));
    while (operations.oldestMs() !== Infinity && clock.now().monoMs < untilMs);
  }

  private limitMsOf(what: keyof typeof TIME_LIMITS): number {
    return Math.ceil(TIME_LIMITS[what] * this.kit.timing.deadlineMs);
  }
}

/**
 * Deletes all keys of a cluster that are in no namespace, at a cost that does not depend on their number. The members agree on it as on
 * a change of members, and each node drops those keys when it enters the new epoch: see `docs/decisions/0032-flush.md`.
 *
 * This file has what comes before the vote. It finds out whether all nodes run a release that knows flushes. And it lets their
 * operations end first, since the flush would cut them off. That spares clients an error; no guarantee depends on it.
 */
import { inBackground, ms } from "@phyxius/clock";
import { EffectInterruptedError, EffectTimeoutError } from "@phyxius/effect";
import { CacheError, IndeterminateError, UnavailableError } from "../base/errors.ts";
import type { Json } from "../base/messages.ts";
import { after, pause } from "../base/timers.ts";
import type { OperationHost } from "../operations/host.ts";
import type { Reconfiguration } from "../replication/membership/reconfiguration.ts";
import { isCount, isObject } from "../replication/policy-bodies.ts";
import type { PolicyKit } from "../replication/policy-kit.ts";

/** The private key under which the server finds a cache's `Flusher`. */
export const FLUSH = Symbol.for("cache-sim.flush");

/** Null if the policy does not support it. */
export function flusherOf(cache: object): Flusher | null {
  return (cache as { readonly [FLUSH]?: Flusher | null })[FLUSH] ?? null;
}

interface Parts extends Pick<OperationHost, "counts" | "steps" | "operations" | "questions"> {
  readonly reconfiguration: Reconfiguration;
  /** See `PolicyNode.leaseMs`. */
  readonly leaseMs: number;
}

const TOPIC = "cache.flush";
/** In deadlines of an operation. */
const PATIENCE = {
  /** For the operations of a node to end. */
  drain: 1 / 8,
  /** For a node to say so. */
  answer: 1 / 4,
  /** Of new operations, for the flush. */
  hold: 1 / 2,
  flush: 5,
  /** The same if a change of members has to end first. */
  change: 60,
};

export class Flusher {
  private readonly kit: PolicyKit;
  private readonly parts: Parts;
  /** The latest incarnation of each node that is known to support flushes. */
  private supporters: Map<string, number> | null = null;
  private endHold: (() => void) | null = null;

  constructor(kit: PolicyKit, parts: Parts) {
    this.kit = kit;
    this.parts = parts;
    parts.questions.onAsk(TOPIC, async (mustHold, from) => {
      this.note({ [from]: kit.incarnations.latestOf(from) });
      if (mustHold === true) await this.hold();
      return Object.fromEntries([...(this.supporters ?? []), [kit.self, kit.rpc.incarnation]]);
    });
    kit.membership.onFlush(() => this.endHold?.());
  }

  /** Whether this node holds too many such keys to delete each. */
  isWorthwhile(): boolean {
    const { counts, steps } = this.parts;
    if (this.kit.state.deref().records.size <= steps.recordsMax) return false;
    const groups = counts.of("")?.groups.values();
    return groups === undefined || [...groups].reduce((sum, [, count]) => sum + count, 0) > steps.recordsMax;
  }

  /** Call it now and then: a node that is away during a flush cannot be asked for its release. */
  tend(): void {
    if (this.isWorthwhile()) void this.ask(this.doubted(), false);
  }

  /**
   * Resolves to false, and deletes nothing, if a node may run an earlier release.
   *
   * @throws UnavailableError, IndeterminateError
   */
  async flush(deadlineMs?: number): Promise<boolean> {
    const { operations, reconfiguration, leaseMs } = this.parts;
    const limitMs = deadlineMs ?? this.patienceMs(reconfiguration.isPending() ? "change" : "flush");
    const untilMs = this.kit.clock.now().monoMs + (deadlineMs ?? Infinity);
    let isProposed = false;
    try {
      const isDone = await operations.task(
        (context) =>
          reconfiguration.flush(context, {
            prepare: async () => {
              const isReady = await this.prepare();
              // This never ends once the caller has been told that nothing happened.
              await pause(this.kit.clock, context, 0);
              return isReady;
            },
            onProposed: () => (isProposed = true),
          }),
        limitMs,
      );
      if (isDone) operations.task((context) => reconfiguration.finish(context), null).catch(() => {});
      if (isDone && leaseMs > 0) {
        const leftMs = Math.max(1, Math.floor(untilMs - this.kit.clock.now().monoMs));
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
    if (this.doubted().length > 0) await this.ask(peers, false);
    if (this.doubted().length > 0) return false;
    await this.ask([self, ...peers], true);
    // The answers may have reported a restart.
    return this.doubted().length === 0;
  }

  /** The nodes that may run an earlier release. One that is no member and gone has nothing to bring back. */
  private doubted(): string[] {
    const { state, membership, incarnations } = this.kit;
    const running = [...state.deref().nodes.keys()].filter((peer) => !incarnations.isDown(peer));
    return [...new Set([...membership.others, ...running])].filter(
      (peer) => (this.supporters?.get(peer) ?? 0) < incarnations.latestOf(peer),
    );
  }

  private async ask(nodes: readonly string[], mustHold: boolean): Promise<void> {
    const { state, incarnations } = this.kit;
    const deadlineMs = this.patienceMs("answer");
    const answers = nodes.map(async (node) => {
      if (incarnations.isDown(node) || state.deref().nodes.get(node)?.isSuspected === true) return;
      try {
        this.note(await this.parts.questions.askAside(node, TOPIC, mustHold, { deadlineMs }));
      } catch (error) {
        if (!(error instanceof CacheError)) throw error;
      }
    });
    await Promise.all(answers);
  }

  private note(answer: Json): void {
    const { supporters } = this;
    this.supporters = new Map();
    for (const peer of this.kit.state.deref().nodes.keys()) {
      const reported = isObject(answer) ? answer[peer] : null;
      this.supporters.set(peer, Math.max(supporters?.get(peer) ?? 0, isCount(reported) ? reported : 0));
    }
  }

  /** New operations wait for the flush. Resolves when the others have ended, or take long. */
  private async hold(): Promise<void> {
    const { clock } = this.kit;
    const { operations } = this.parts;
    const resume = operations.hold();
    if (resume !== null) {
      const timer = after(clock, this.patienceMs("hold"), () => this.endHold?.());
      this.endHold = () => {
        this.endHold = null;
        timer.cancel();
        resume();
      };
    }
    const untilMs = clock.now().monoMs + this.patienceMs("drain");
    do await inBackground(clock).sleep(ms(1));
    while (operations.oldestMs() !== Infinity && clock.now().monoMs < untilMs);
  }

  private patienceMs(what: keyof typeof PATIENCE): number {
    return Math.ceil(PATIENCE[what] * this.kit.timing.deadlineMs);
  }
}

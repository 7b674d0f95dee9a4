/**
 * Locks that are held by one at a time while a majority of their key's owners can talk, whatever clocks show and whoever stands
 * still.
 *
 * Who holds a lock renews it. Who wants it, and finds it held, may take it when it has seen the same renewal for as long as the lock
 * is held after one, by its own monotonic clock. The holder counts from before he asked for the renewal, so he has given up by then.
 * No wall clock takes part, as long as none is wrong by an hour (C. Gray, D. Cheriton, "Leases", SOSP 1989, with the waiting on the other side).
 *
 * The token is the counter of the change by which the lock was taken. The owners of a key never accept a lower one, not even when
 * they have forgotten the lock, so tokens only grow.
 */
import { inBackground } from "@phyxius/clock";
import { EffectInterruptedError } from "@phyxius/effect";
import { requireDeadline, requireKey, requireSpan, requireTtl } from "../../base/arguments.ts";
import { NotSupportedError, StoppedError } from "../../base/errors.ts";
import { sizeOf } from "../../base/hooks.ts";
import { requireOptions } from "../../base/names.ts";
import type { ClientOperations } from "../client-operations.ts";
import { leave, type PolicyUpdate } from "../../policies/policy.ts";
import { pause } from "../../base/timers.ts";
import { slowestRate } from "../../storage/ttl/ttl-clock.ts";
import { HeldLock, type Lock } from "./held-lock.ts";
import { lockKeyOf, readLock, writeLock } from "../../base/lock-record.ts";
import { createSeenLocks } from "./seen-locks.ts";
import type { OperationHost, OperationSettings } from "../host.ts";
import { resultOf } from "../key-calls.ts";

export interface LockOptions {
  /** For how long nobody else gets it when its holder is gone: 10 s by default. While he is there it is renewed. */
  readonly ttlMs?: number | undefined;
  /** For how long to wait while somebody else has it; not at all by default. */
  readonly waitMs?: number | undefined;
  /** How long each question may take, in whole milliseconds; `timing.deadlineMs` by default. */
  readonly deadlineMs?: number | undefined;
}

/** Resolves with undefined when somebody else has the lock. */
export type TakeLock = (key: string, options?: LockOptions) => Promise<Lock | undefined>;

const OPTIONS = Object.keys({ ttlMs: true, waitMs: true, deadlineMs: true } satisfies Record<
  keyof LockOptions,
  true
>);
export const LOCK_TTL_MS = 10_000;
/** What nobody renews any more is forgotten after so long, and counts until then. */
const KEPT_MS = 3_600_000;
/** How long those who wait for a lock leave it alone, at first and at most. */
const PAUSE = { firstMs: 10, maxMs: 250 };

export function createLocks(
  node: OperationHost,
  client: ClientOperations,
  { clockDriftPpm, eviction, limits, random, timing }: OperationSettings,
): TakeLock {
  const { clock, operations, policy, policyName } = node;
  const seen = createSeenLocks(clock, sizeOf(node.hooks, "locksSeen"));
  const held = new Set<HeldLock>();
  node.hooks.holds?.("locks", () => held.size);
  let hasEnded = false;
  operations.onEnd(() => {
    hasEnded = true;
    for (const lock of held) lock.lose();
  });

  function requireUpdates(): void {
    if (policy.update === undefined) {
      throw new NotSupportedError(
        `the policy ${policyName} cannot keep locks; the policies paxos and multi-paxos can`,
      );
    }
    if (eviction === "refuse") return;
    throw new NotSupportedError(
      "a cache that evicts values cannot keep locks; use a separate cache without eviction for locks",
    );
  }

  /** Changes the lock in one step. */
  function change<Result>(
    key: string,
    deadlineMs: number,
    decide: (text: string | null, counter: number) => PolicyUpdate<Result>,
  ): Promise<Result> {
    const operation = client.begin("update", lockKeyOf(key), deadlineMs);
    const trail = { operation: operation.id, key: operation.key };
    return resultOf(
      client.write({
        operation,
        started: () => ({ type: "cache.update.started", ...trail }),
        completed: () => ({ type: "cache.update.completed", ...trail, isChanged: true }),
        failed: "cache.update.error",
        run: async (running) => (policy.update as NonNullable<typeof policy.update>)(running, decide),
      }),
    );
  }

  async function take(key: string, ttlMs: number, deadlineMs: number): Promise<HeldLock | null> {
    const sinceMs = clock.now().monoMs;
    // However short values may live: with less, it would matter what wall clocks show.
    const keptMs = Math.max(KEPT_MS, 2 * ttlMs);
    const put = (token: number, renewal: number) => {
      return { value: writeLock({ token, ttlMs, renewals: renewal }), ttlMs: keptMs, keepsEnd: false };
    };
    const token = await change<number | null>(key, deadlineMs, (text, counter) =>
      text === null || seen.isOver(key, text) ? { ...put(counter, 0), result: counter } : leave(null),
    );
    if (token === null) return null;
    // Nobody would renew it, or notify its holder that it is lost.
    if (hasEnded) throw new StoppedError();
    let renewals = 0;
    const lock = new HeldLock({
      // A process that has nothing else to do may end, and leave the lock to others.
      clock: inBackground(clock),
      key,
      token,
      heldMs: ttlMs * slowestRate(clockDriftPpm),
      sinceMs,
      renew(leftMs) {
        // Also those that failed count. Others may have seen their text, and would count the time of the same text from then.
        const renewal = ++renewals;
        return change<boolean>(key, Math.min(deadlineMs, leftMs), (text) =>
          text !== null && readLock(text).token === token
            ? { ...put(token, renewal), result: true }
            : leave(false),
        );
      },
      release: () =>
        change<void>(key, deadlineMs, (text) => {
          const isOurs = text !== null && readLock(text).token === token;
          return isOurs ? { value: null, ttlMs: 0, keepsEnd: false, result: undefined } : leave(undefined);
        }),
    });
    if (lock.signal.aborted) return null;
    held.add(lock);
    lock.signal.addEventListener("abort", () => void held.delete(lock));
    return lock;
  }

  async function leaveAlone(pauseMs: number): Promise<void> {
    try {
      await operations.task((context) => pause(clock, context, pauseMs), null);
    } catch (error) {
      throw error instanceof EffectInterruptedError ? new StoppedError() : error;
    }
  }

  return async (key, options) => {
    const {
      ttlMs = Math.min(LOCK_TTL_MS, limits.ttlMsMax),
      waitMs = 0,
      deadlineMs = timing.deadlineMs,
    } = options ?? {};
    client.admit(() => {
      requireKey(key, limits);
      requireOptions("", options, OPTIONS);
      requireTtl(ttlMs, limits);
      // Without an end, nobody could ever have what its holder has left behind.
      requireSpan("the ttlMs of a lock", ttlMs, limits);
      requireSpan("waitMs", waitMs, limits);
      requireDeadline(deadlineMs);
      requireUpdates();
    });
    const untilMs = clock.now().monoMs + waitMs;
    for (let longestMs = PAUSE.firstMs; ; longestMs = Math.min(longestMs * 2, PAUSE.maxMs)) {
      const lock = await take(key, ttlMs, deadlineMs);
      if (lock !== null) return lock;
      const leftMs = untilMs - clock.now().monoMs;
      if (leftMs <= 0) return undefined;
      await leaveAlone(Math.min(leftMs, longestMs * (0.5 + random() / 2)));
    }
  };
}

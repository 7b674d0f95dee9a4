/**
 * Leases on the configuration. Without them, a tail that was cut off and removed would go on serving old
 * values.
 *
 * A node serves reads alone only if a majority of the members has recently confirmed that it has accepted no
 * next configuration. So no lease begins after a change is decided. The new chains wait until all old members
 * have moved on, or their leases expire.
 */
import type { TimerHandle } from "@phyxius/clock";
import { includes } from "../../base/configuration.ts";
import type { PolicyRequest } from "../../base/messages.ts";
import { majorityOf } from "../../replication/membership/placement.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import { listOf } from "../../replication/policy-bodies.ts";

const LEASE_MS = 1000;
/**
 * How long other nodes wait for a lease to expire. It allows for a holder whose clock is 20 % slow, and a
 * waiting node whose clock is 20 % fast.
 */
export const EXPIRY_MS = 1.5 * LEASE_MS + 1;

export interface Leases {
  /**
   * Whether this node holds a lease. Calling this also renews the lease when due, so an idle node sends
   * nothing.
   */
  readonly isHeld: () => boolean;
  /** Whether all leases of earlier configurations have ended, so that no node serves reads in them. */
  readonly haveOldEnded: () => boolean;
  /**
   * Calls back once this node has held a lease at some time since this call. The callback is dropped if the
   * operation deadline passes or the epoch changes first.
   */
  readonly wait: (resume: () => void) => void;
  readonly receive: (from: string, request: PolicyRequest) => void;
}

export function createLeases(kit: PolicyKit): Leases {
  const { self, clock, membership, messages, timers, timing, rpc } = kit;
  /** For each member, when this node sent the latest lease request that the member granted. */
  const grantedMs = new Map<string, number>();
  let untilMs = -Infinity;
  let askedMs = -Infinity;
  /** Old members that may still have a lease. */
  let holders = new Set<string>();
  let fencing: readonly TimerHandle[] = [];
  let waiting: { readonly sinceMs: number; readonly resume: () => void }[] = [];
  let sweep: TimerHandle | null = null;
  kit.hooks.holds?.("requests that wait for a lease", () => waiting.length);

  function takeBefore(monoMs: number): typeof waiting {
    const taken = waiting.filter(({ sinceMs }) => sinceMs < monoMs);
    waiting = waiting.slice(taken.length);
    if (waiting.length === 0) {
      sweep?.cancel();
      sweep = null;
    }
    return taken;
  }

  function isHeld(): boolean {
    const { monoMs } = clock.now();
    if (monoMs > untilMs - LEASE_MS / 2 && monoMs >= askedMs + Math.min(timing.retryMs, LEASE_MS) / 2) {
      askedMs = monoMs;
      const body = [rpc.incarnation, Math.floor(monoMs)];
      for (const { id } of membership.configuration.members) messages.send(id, { kind: "lease", body });
    }
    return monoMs < untilMs;
  }

  function mayGrant(): boolean {
    const { configuration, votes } = kit.state.deref().membership;
    return configuration.previous === null && votes.accepted === null && kit.catchUp.mayVoteOnMembers();
  }

  function noteGrant(from: string, { body }: PolicyRequest): void {
    const [incarnation, sinceMs] = listOf(body);
    if (incarnation !== rpc.incarnation || typeof sinceMs !== "number") return;
    grantedMs.set(from, Math.max(sinceMs, grantedMs.get(from) ?? sinceMs));
    const latest = [...grantedMs.values()].sort((a, b) => b - a);
    untilMs = (latest[majorityOf(membership.configuration.members.length) - 1] ?? -Infinity) + LEASE_MS;
    for (const { resume } of takeBefore(untilMs)) resume();
  }

  function endOld(): void {
    holders.clear();
    for (const timer of fencing) timer.cancel();
  }

  function askHolders(): void {
    for (const holder of holders) messages.send(holder, { kind: "revoke" });
  }

  function enterEpoch(): void {
    takeBefore(Infinity);
    endOld();
    grantedMs.clear();
    untilMs = askedMs = -Infinity;
    const { members, previous } = membership.configuration;
    if (previous === null || !includes(members, self)) return;
    holders = new Set(previous.map(({ id }) => id).filter((id) => id !== self));
    if (holders.size === 0) return;
    fencing = [timers.after(EXPIRY_MS, endOld), timers.every(timing.retryMs / 2, askHolders)];
    timers.soon(askHolders);
  }

  membership.onMove(enterEpoch);
  // Drop the lease before the configuration changes, because `onMove` listeners restart requests and may run
  // before `enterEpoch`.
  membership.onLeave(({ previous }) => {
    untilMs = -Infinity;
    grantedMs.clear();
    holders = new Set(previous?.map(({ id }) => id));
  });
  enterEpoch();

  return {
    isHeld,
    haveOldEnded: () => holders.size === 0,
    wait(resume) {
      waiting.push({ sinceMs: clock.now().monoMs, resume });
      sweep ??= timers.every(timing.retryMs, () => void takeBefore(clock.now().monoMs - timing.deadlineMs));
    },
    receive(from, request) {
      const { kind, body } = request;
      if (kind === "lease" && mayGrant()) messages.send(from, { kind: "grant", body });
      else if (kind === "grant") noteGrant(from, request);
      else if (kind === "revoke") messages.send(from, { kind: "revoked" });
      // Any message in the current epoch shows that its sender has dropped its lease on the previous
      // configuration.
      if (holders.delete(from) && holders.size === 0) endOld();
    },
  };
}

/** Checks near copies and locks, which a node may rely on for a limited time. */
import { readLock } from "../../../src/base/lock-record.ts";
import { compareVersions, formatVersion, type Version } from "../../../src/base/version.ts";
import type { Insight } from "../../../src/base/witness.ts";
import { ask, type ClusterView, type SeenNode, standingOf } from "./cluster-view.ts";

export interface LeaseLimits {
  /** A near copy may be served for so long after its value was replaced. */
  readonly staleMsMax: number;
  /** How far the rate of a clock may be off, as a share. */
  readonly drift: number;
}

/** Clocks show whole microseconds, and so do the limits that follow from them. */
const TICK_MS = 0.01;
/** The holder of a lock gives it up when so much of its time is over. */
const HELD = 0.9;

/**
 * A node may rely on a near copy or on a lock until a time that it has computed. If that is too late, nobody notices unless all
 * other safeguards fail as well, and somebody asks in the last milliseconds.
 */
export function outlivedLease(
  view: ClusterView,
  key: string,
  nowUs: number,
  { staleMsMax, drift }: LeaseLimits,
): string | null {
  const newest = view.confirmed.get(key);
  /** How long after a moment of the run the node still relies on it, at least. */
  const lasts = ({ clock }: SeenNode, untilMs: number, sinceUs: number): number => {
    const leftMs = untilMs - clock.now().monoMs;
    return leftMs <= 0 ? 0 : (nowUs - sinceUs) / 1000 + leftMs * (1 - drift) - TICK_MS;
  };
  const forCopy = ({ nearCopyOf }: Insight) => nearCopyOf?.(key);
  const forLock = ({ heldLockOf }: Insight) => heldLockOf?.(key);
  for (const node of view.nodes.values()) {
    if (!node.isUp) continue;
    const copy = ask(node, forCopy);
    if (copy !== null && copy.untilMs > (node.backing?.untilMs(key) ?? Number.POSITIVE_INFINITY) + TICK_MS) {
      return `${node.id} may serve its near copy of "${key}" longer than its owners have agreed to`;
    }
    const isReplaced =
      copy !== null && newest !== undefined && compareVersions(copy.version, newest.record.version) < 0;
    if (isReplaced && lasts(node, copy.untilMs, newest.atUs) > staleMsMax) {
      return `${node.id} may serve its near copy of "${key}" longer than ${staleMsMax} ms after the value was replaced`;
    }
    const held = ask(node, forLock);
    const lock = held === null ? undefined : view.locks.get(`${held.token} ${node.id} ${key}`);
    if (held === null || lock === undefined) continue;
    const { ttlMs } = readLock(lock.text);
    if (lasts(node, held.heldUntilMs, lock.atUs) > HELD * ttlMs) {
      return `${node.id} relies on a lock of ${ttlMs} ms for more than nine tenths of that after it was renewed`;
    }
  }
  return null;
}

/**
 * A replica has agreed to notify a node when the value of its near copy changes. It may forget that only if the node notices.
 * Otherwise the copy is served for as long as the replica answers, but nobody finds out before the value changes.
 */
export function forgottenWatch({ nodes }: ClusterView, key: string): string | null {
  for (const node of nodes.values()) {
    const { id, backing, clock, isUp } = node;
    const copy = isUp && backing !== null ? ask(node, ({ nearCopyOf }) => nearCopyOf?.(key)) : null;
    if (backing === null || copy === null || copy.untilMs <= clock.now().monoMs) continue;
    const replicas = ask(node, ({ members }) => members?.().ownersOf(key));
    // The only replica asks nobody when it makes a copy, so what others have agreed to was for an earlier one.
    if (replicas?.length === 1 && replicas[0] === id && ask(node, ({ heldOf }) => heldOf?.(key)) !== null)
      continue;
    const epoch = ask(node, ({ standing }) => standing?.().epoch);
    for (const [name, reported] of backing.reliedOn(key)) {
      const replica = nodes.get(name);
      if (replica?.isUp !== true) continue;
      const there = standingOf(replica);
      // Whoever has other replicas from now on gives up all copies.
      if (there === null || there.isChanging || there.epoch !== epoch) continue;
      const watch = ask(replica, ({ watchOf }) => watchOf?.(id, key));
      if (watch === null || watch.isWatched) continue;
      const hasHeardAll =
        watch.life === reported.life &&
        watch.channel === reported.channel &&
        watch.sequence === reported.sequence;
      if (hasHeardAll)
        return `${name} would not tell ${id} if "${key}" changed, of which that has a near copy`;
    }
  }
  return null;
}

/** A replica backs its own near copies, so it makes none of a version that it has replaced. Null if it has not. */
export function copiesOutdated(self: SeenNode, key: string, version: Version): string | null {
  const vote = ask(self, ({ voteOn }) => voteOn?.(key));
  if (vote === null || vote.record === null || !vote.owners.nodes.includes(self.id)) return null;
  if (compareVersions(vote.record.version, version) <= 0) return null;
  const [copied, held] = [version, vote.record.version].map(formatVersion);
  return `${self.id} made a near copy of ${copied} of "${key}", though it held ${held}`;
}

/**
 * Decides whether clients should be sent to a running node. The lifecycle and the simulator both use
 * this decision.
 */
import { type Configuration, includes } from "../base/configuration.ts";
import { majorityOf } from "../replication/membership/placement.ts";
import type { CacheState } from "../base/state.ts";
import { replicaOf } from "./replica.ts";

export const WATCH_LINKS = Symbol.for("cache-sim.watch-links");

/**
 * A cache created by `joinCluster` also exposes the state of its connections, which shows a problem sooner
 * than pings and test reads do.
 */
export interface WithLinks {
  readonly [WATCH_LINKS]?: () => () => string | null;
}

export interface WatchedCache extends WithLinks {
  readonly self: string;
  members(): Configuration;
  getStateSnapshot(): CacheState;
}

/**
 * Call this once, when the node has started. The returned function says why the node is not ready, or null if
 * it is. A node that can read no key turns unready within three times `timing.healthMs + timing.deadlineMs`,
 * with or without client traffic.
 */
export function watchReadiness(cache: WatchedCache): () => string | null {
  const readError = replicaOf(cache)?.startReadProbe();
  const linkProblem = cache[WATCH_LINKS]?.();
  return () =>
    diskProblem(cache) ??
    membershipProblem(cache) ??
    linkProblem?.() ??
    readProblem(cache, readError?.() ?? null);
}

/** A disk that is only full leaves the node ready, because reads and deletes must still reach it. */
function diskProblem(cache: WatchedCache): string | null {
  const { problem, error } = cache.getStateSnapshot().stats.disk ?? {};
  return problem === "failed" ? `the node cannot write its journal: ${error}` : null;
}

/**
 * Returns why the node is not ready if it is no longer a member or cannot reach a majority, and otherwise
 * null.
 */
export function membershipProblem(cache: WatchedCache): string | null {
  const { members } = cache.members();
  if (!includes(members, cache.self)) return "the node is no longer a member of the cluster";
  const { nodes } = cache.getStateSnapshot();
  const others = members.filter(({ id }) => id !== cache.self);
  const silent = others.filter(({ id }) => nodes.get(id)?.status === "unhealthy").map(({ id }) => id);
  const needed = majorityOf(members.length) - 1;
  if (others.length - silent.length >= needed) return null;
  return `the node needs ${needed} of ${others.length} other nodes, and has no answer from ${silent.join(", ")}`;
}

function readProblem(cache: WatchedCache, error: string | null): string | null {
  if (error === null) return null;
  const problem = `the node cannot serve requests: ${error}`;
  return cache.members().members.length === 1
    ? problem
    : `${problem}. Check the readiness (/readyz) of the other members: a member that has lost its data cannot vote until it has caught up`;
}

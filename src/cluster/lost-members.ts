/**
 * Recovers an in-memory cluster whose members have come back under new names. New nodes cannot join without a
 * majority of the old members, and that majority will never return. `docs/decisions/0026-founding.md`
 * explains why neither step can split a cluster.
 */
import { type Configuration, firstConfiguration, FLUSH_EPOCHS, nodesOf } from "../base/configuration.ts";
import type { CacheNode } from "../node/cache-node.ts";
import { reportDiscard } from "../node/report-discard.ts";
import { majorityOf } from "../replication/membership/placement.ts";
import { whyNotAlone } from "./discovery.ts";
import { hasSuccessor } from "./calls.ts";
import { nameOfEndpoint } from "./endpoints.ts";
import type { MemberChangesOptions } from "./member-changes.ts";
import type { Neighbours } from "./neighbours.ts";
import type { Notice } from "./notice.ts";

/**
 * How long the members must be lost before this node acts. In this time, any running node that knows one of
 * the present nodes would have connected.
 */
const PATIENCE_MS = 3000;

interface LostMembersOptions extends MemberChangesOptions {
  readonly node: CacheNode;
}

export interface LostMembers {
  /** Call this in each maintenance step, and send the result to the peers. */
  step(isLeaving: boolean): Pick<Notice, "lost" | "displaced" | "isStranded">;
  /**
   * Whether this node must look for a cluster again, because nothing is left of the one that it tried to
   * join.
   */
  mustStartOver(): boolean;
}

export function watchLostMembers(options: LostMembersOptions): LostMembers {
  const { clock, self, terms, node, neighbours } = options;
  let state: "normal" | "stranded" | "last-survivor" = "normal";
  let sinceMs = 0;
  /**
   * For each member, the peers that it last reported as lost while it still had its own data. A new node
   * needs these reports, because it may never have been connected to those peers.
   */
  let reports = new Map<string, readonly string[]>();
  const hasLasted = (): boolean => clock.now().monoMs - sinceMs >= PATIENCE_MS;

  /** Whether every known address is accounted for, so that no part of the cluster can be running unseen. */
  function seesEverything({ epoch }: Configuration): boolean {
    const { mesh } = neighbours;
    return (
      mesh.calls().every((call) => whyNotAlone(call, mesh) === null) &&
      [...neighbours.linked().values()].every(
        ({ notice }) => notice?.isInMemory === true && (notice.configuration?.epoch ?? 0) <= epoch,
      )
    );
  }

  function stateOf(configuration: Configuration, absent: readonly string[]): typeof state {
    if (absent.length === 0) return "normal";
    const linked = neighbours.linked();
    const members = nodesOf(configuration);
    const notices = [...linked.values()].map(({ notice }) => notice);
    const present = members.filter((name) => !absent.includes(name)).sort();
    // Nothing needs to be done if a majority of the members is present: the cluster then recovers by itself,
    // even without data. See `arrival.ts`.
    if (present.length >= majorityOf(terms.replication)) return "normal";
    const survivors = present.filter((name) =>
      name === self.name ? node.state.deref().catchUp.isDone : linked.get(name)?.notice?.hasCaughtUp,
    );
    if (survivors.length === 0) {
      const reported = new Set([...reports.values()].flat());
      const areLost = absent.every((name) => fateOf(name, neighbours) !== "unknown" || reported.has(name));
      // The cluster also counts as stranded if this node or a peer has concluded so earlier, because the peer
      // that had the evidence may reset itself before this node does.
      const isKnown = state === "stranded" || notices.some((notice) => notice?.isStranded === true);
      return areLost || isKnown ? "stranded" : "normal";
    }
    const canReplace =
      survivors[0] === self.name &&
      linked.size + 1 >= terms.replication &&
      notices.every((notice) => notice?.stage === "running") &&
      absent.every((name) => fateOf(name, neighbours) === "stopped");
    return canReplace ? "last-survivor" : "normal";
  }

  return {
    step(isLeaving) {
      const { configuration } = node.membership;
      const absent = nodesOf(configuration).filter(
        (name) => name !== self.name && !neighbours.isLinked(name),
      );
      reports = new Map(
        nodesOf(configuration).map((name) => {
          const notice = neighbours.lastOf(name);
          return [name, (notice?.hasCaughtUp === true ? notice.lost : reports.get(name)) ?? []];
        }),
      );
      const next = isLeaving ? "normal" : stateOf(configuration, absent);
      if (next !== state || (next !== "normal" && !seesEverything(configuration)))
        sinceMs = clock.now().monoMs;
      state = next;
      if (state === "last-survivor" && hasLasted()) replaceMembers(options, absent);
      const lost = absent.filter((name) => fateOf(name, neighbours) !== "unknown");
      const displaced = lost.filter((name) => hasLostAddress(name, neighbours));
      return { lost, displaced, isStranded: state === "stranded" };
    },
    mustStartOver: () => state === "stranded" && hasLasted(),
  };
}

/**
 * What became of an absent member. Always "unknown" if it has a write-ahead log, because it may return with
 * its data.
 */
function fateOf(name: string, neighbours: Neighbours): "stopped" | "removed-from-dns" | "unknown" {
  const peer = neighbours.mesh.peers().find((known) => known.name === name);
  if (peer === undefined || neighbours.lastOf(name)?.isInMemory !== true) return "unknown";
  const call = neighbours.mesh.calls().find(({ address }) => address === nameOfEndpoint(peer.endpoint));
  if (peer.isGone || hasSuccessor(name, call)) return "stopped";
  return call?.isWithdrawn === true ? "removed-from-dns" : "unknown";
}

function hasLostAddress(name: string, { mesh }: Neighbours): boolean {
  const peers = mesh.peers().map((peer) => ({ ...peer, address: nameOfEndpoint(peer.endpoint) }));
  const former = peers.find((peer) => peer.name === name)?.address;
  return (
    peers.some(({ address, isLinked }) => isLinked && address === former) ||
    mesh.calls().some(({ address, isWithdrawn }) => isWithdrawn && address === former)
  );
}

/**
 * Makes the nodes that are present the new members, without a vote. The peers adopt this like any newer
 * configuration.
 */
function replaceMembers(options: LostMembersOptions, lost: readonly string[]): void {
  const { self, zone, node, neighbours, isBestEffort } = options;
  const others = [...neighbours.linked()].map(([id, { notice }]) => ({ id, zone: notice?.zone ?? null }));
  const records = node.state.deref().records.size;
  // The surviving node may have missed writes. Unless the policy is best-effort, advance the epoch as far as
  // two flushes of all keys would, which drops the node's records and the writes in flight.
  const epoch = node.membership.epoch + (isBestEffort ? 2 : 2 * FLUSH_EPOCHS);
  node.membership.adopt({ ...firstConfiguration([{ id: self.name, zone }, ...others]), epoch });
  const detail = `the members ${lost.join(", ")} stopped and lost their data, so new nodes took their places`;
  if (isBestEffort) options.onProblem({ code: "members", address: null, message: detail });
  else
    reportDiscard(node, { reason: "lost-majority", records, detail: `${detail} and the cluster is empty` });
}

/**
 * Keeps the cluster's identity, and what this node knows of its own and its peers' write-ahead logs. `log-verdict.ts` uses both to
 * recognize a foreign or outdated log. See `docs/decisions/0081-cluster-identity.md`.
 */
import type { Clock } from "@phyxius/clock";
import { type Configuration, includes, nodesOf } from "../base/configuration.ts";
import type { CacheNode } from "../node/cache-node.ts";
import type { ClusterStamp } from "../storage/wal/log-format.ts";
import type { RecordLog } from "../storage/wal/record-log.ts";
import type { Neighbour, Neighbours } from "./neighbours.ts";
import type { LogPosition, LogReport, NodeIncarnation, Notice } from "./notice.ts";

/** While records are written, the log's position advances this often. */
const ADVANCE_MS = 400;

/** The founder's start time is part of the identity, because a caller may pass a seeded `random`. */
export function drawClusterId(self: NodeIncarnation, random: () => number): string {
  return `${self.life.toString(36)}-${Math.floor(random() * Number.MAX_SAFE_INTEGER).toString(36)}`;
}

/** Tells each peer that is about to open its log what this node remembers of that log. */
export function logReportsFor(
  linked: ReadonlyMap<string, Neighbour>,
  stamp: ClusterStamp | undefined,
  positionOf: (name: string) => LogPosition,
): readonly LogReport[] {
  return [...linked].flatMap(([name, { life, notice }]) =>
    notice?.opening === undefined
      ? []
      : [{ name, life, position: positionOf(name), hadIdentity: stamp?.identified.includes(name) === true }],
  );
}

interface IdentityOptions {
  readonly clock: Clock;
  readonly random: () => number;
  readonly self: NodeIncarnation;
  readonly neighbours: Neighbours;
}

export interface IdentityKeeper {
  /** What the write-ahead log must hold. Undefined while the cluster has no identity. */
  readonly stamp: () => ClusterStamp | undefined;
  /** Call it in each maintenance step, and announce the result. */
  step(node: CacheNode, log: RecordLog | null): Pick<Notice, "logPosition" | "logReports">;
}

/** @param found the stamp of the log that this node continues */
export function createIdentityKeeper(options: IdentityOptions, found?: ClusterStamp): IdentityKeeper {
  const { clock, neighbours } = options;
  const firstId = neighbours.clusterId();
  let stamp = found ?? (firstId === null ? undefined : { id: firstId, sequence: 0, identified: [] });
  const positions = new Map<string, LogPosition>();
  /** Only a synced position is announced, so a crash never makes a log look outdated. */
  let synced: LogPosition | undefined;
  let saved = { peers: "", recordWrites: 0, atMs: 0 };

  /** Returns the members whose logs have the identity. A rollback to an earlier release removes it from a log. */
  function notePeers(members: readonly string[]): readonly string[] {
    const identified = new Set(stamp?.identified);
    for (const [name, { notice }] of neighbours.linked()) {
      if (notice === null || notice.configuration === null) continue;
      if (notice.logPosition !== undefined) {
        identified.add(name);
        positions.set(name, notice.logPosition);
      } else if (typeof notice.clusterId !== "string") identified.delete(name);
    }
    for (const name of positions.keys()) if (!members.includes(name)) positions.delete(name);
    return members.filter((name) => identified.has(name));
  }

  function save(id: string, node: CacheNode, log: RecordLog | null): void {
    const { incarnations } = node.state.deref();
    const identified = notePeers(nodesOf(node.membership.configuration));
    const peers = JSON.stringify([identified, [...incarnations]]);
    const recordWrites = log?.recordWrites ?? 0;
    const atMs = clock.now().monoMs;
    const hasAdvanced = recordWrites > saved.recordWrites && atMs - saved.atMs >= ADVANCE_MS;
    if (peers === saved.peers && !hasAdvanced) return;
    saved = { peers, recordWrites, atMs };
    const sequence = (stamp?.sequence ?? 0) + 1;
    stamp = { id, sequence, identified };
    log?.keepLife((end) => {
      if (end !== "kept") return;
      synced = { incarnation: incarnations.get(node.self) ?? 1, sequence };
      neighbours.amend({ logPosition: synced });
    });
  }

  return {
    stamp: () => stamp,
    step(node, log) {
      const id = neighbours.clusterId() ?? identityAfterUpgrade(options, node.membership.configuration);
      if (id !== null) {
        neighbours.identify(id);
        save(id, node, log);
      }
      const logReports = logReportsFor(neighbours.linked(), stamp, (name) => {
        const incarnation = node.state.deref().incarnations.get(name) ?? 1;
        const announced = positions.get(name);
        return announced !== undefined && announced.incarnation >= incarnation
          ? announced
          : { incarnation, sequence: 0 };
      });
      return { logPosition: synced, logReports };
    },
  };
}

/**
 * The identity of a cluster that an earlier release founded, or null while it has none. The first member draws one when every member
 * reports, in the same epoch, that it supports identities and has none. An epoch has one first member, so no cluster gets two.
 */
function identityAfterUpgrade(
  { self, random, neighbours }: IdentityOptions,
  { epoch, members, previous }: Configuration,
): string | null {
  const reported = [...neighbours.linked()].flatMap(([name, { notice }]) =>
    includes(members, name) && notice?.configuration?.epoch === epoch ? [notice.clusterId] : [],
  );
  const existing = reported.find((id) => typeof id === "string");
  if (existing !== undefined) return existing;
  const areAllUpgraded = reported.filter((id) => id === null).length === members.length - 1;
  return areAllUpgraded && previous === null && members[0]?.id === self.name
    ? drawClusterId(self, random)
    : null;
}

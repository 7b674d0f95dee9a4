/** Runs the nodes of a model test in one simulated program. They share its clock, which the test can shift for all nodes at once. */
import { type Clock, ms } from "@phyxius/clock";
import { type Cache, messageTypeOf } from "../../../../src/index.ts";
import { isDiskFull } from "../../../../src/storage/wal/disk.ts";
import { createSnapshotFiles } from "../../../../src/storage/wal/snapshot-file.ts";
import { NO_HOOKS } from "../../../../src/base/hooks.ts";
import type { CacheSetup } from "../../../../src/node/setup.ts";
import type { InMemoryNetwork } from "../../../../src/wire/transport/in-memory-transport.ts";
import type { Transport } from "../../../../src/wire/transport/transport.ts";
import type { Gauge } from "../../../engine/contract/accounts.ts";
import { FileTree } from "../../../engine/world/disks/file-tree.ts";
import { createHoldings, type Holdings } from "../../monitors/holdings.ts";
import { computerOf } from "../../adapter/simulated-computer.ts";
import { type DiskProblem, FakeDisk } from "../harness/fake-disk.ts";
import { aheadOf, type Shift, shifted } from "../harness/skew.ts";
import { createTestCluster, randomOf, type Start } from "../harness/test-cluster.ts";
import { BACKING_MS, setupOf, sizesOf, type World } from "./world.ts";

/** Returns the delay in milliseconds of each copy of a message. An empty list drops the message. */
export type LinkDelays = (from: string, to: string, type: string) => readonly number[];

export interface Cluster {
  readonly network: InMemoryNetwork;
  /** The offset of all nodes' clocks from the machine's clock. */
  readonly shift: Shift;
  /** Delays, duplicates or drops messages. Null means normal delivery. */
  linkDelays: LinkDelays | null;
  /** Describes a message loop that ran without time advancing, or null. Once it is set, all messages are dropped. */
  flood: string | null;
  cacheOf(node: string): Cache;
  /** Injects a fault into the node's disk. Null clears the fault. */
  spoilDisk(node: string, problem: DiskProblem | null): void;
  /** Whether the synced part of the node's write-ahead log contains this text. */
  isSafe(node: string, text: string): boolean;
  /** Returns the current members, according to the first node. */
  members(): readonly string[];
  /**
   * Crashes and restarts the node. Only its write-ahead log survives, unless the disk is "lost". A "cramped" disk has no space
   * for a second log file. If the node cannot start on it, the restart is repeated with a normal disk.
   */
  restart(node: string, disk: "kept" | "cramped" | "lost"): Promise<void>;
  /** Returns gauges of the resources that the node should hold only while operations are in progress. */
  holdingsOf(node: string): readonly Gauge[];
  /** Starts a separate single-node cache that shares the cluster's files. */
  openAlone(): Promise<Cache>;
  stop(): Promise<void>;
}

export interface ClusterOptions {
  readonly clock: Clock;
  /** Returns a random integer from 0 to `count - 1`. */
  readonly pick: (count: number) => number;
  readonly open: (setup: CacheSetup) => Promise<Cache>;
}

/** The limit on messages sent at one instant. Without latency, a message loop would otherwise hang the run. */
const AT_ONCE_MAX = 50_000;
/** Message delays when `backsLate` is set: a near copy is confirmed late, and invalidated even later. */
const LATE_BACKING_MS: Readonly<Record<string, number>> = {
  "watch-reply": BACKING_MS,
  invalidate: 2 * BACKING_MS,
};

export async function startCluster(world: World, { clock, pick, open }: ClusterOptions): Promise<Cluster> {
  const { nodes, syncMs } = world;
  const holdings = new Map<string, Holdings>();
  const alone: Cache[] = [];
  const hooks = {
    ...NO_HOOKS,
    sizes: sizesOf(world),
    files: createSnapshotFiles(computerOf(new FileTree(() => 0))),
  };
  const startOf = (how: CacheSetup["start"]): Start => (world.isStartGiven ? { start: how } : {});

  const moment = { atMs: 0, sent: 0 };

  function count(from: string, to: string, type: string): void {
    const { monoMs } = clock.now();
    moment.sent = monoMs === moment.atMs ? moment.sent + 1 : 1;
    moment.atMs = monoMs;
    if (moment.sent >= AT_ONCE_MAX)
      cluster.flood ??= `nodes sent ${AT_ONCE_MAX} messages at one moment, and last a "${type}" from ${from} to ${to}`;
  }

  function connect(transport: Transport): Transport {
    const node = transport.self;
    // Stop the previous incarnation. The network has already disconnected it, so its shutdown messages are lost.
    if (holdings.has(node)) void running.node(node).stop();
    return {
      ...transport,
      send(to, frame) {
        const type = messageTypeOf(frame) ?? "";
        count(node, to, type);
        if (cluster.flood !== null) return;
        if (world.losesInvalidations && type === "invalidate") return;
        const usualMs = world.backsLate ? (LATE_BACKING_MS[type] ?? 0) : 0;
        for (const delayMs of cluster.linkDelays?.(node, to, type) ?? [usualMs]) {
          if (delayMs === 0) transport.send(to, frame);
          else void clock.sleep(ms(delayMs)).then(() => transport.send(to, frame));
        }
      },
    };
  }

  const running = createTestCluster({
    ...setupOf(world),
    nodes,
    clock,
    pick,
    open,
    connect,
    latencyMs: world.latencyMs,
    clockOf: (node) => aheadOf(shifted(clock, cluster.shift), world.aheadsMs[nodes.indexOf(node)] ?? 0),
  });

  async function start(node: string, own: Start, journal?: Uint8Array, isCramped = false): Promise<void> {
    const held = createHoldings();
    const disk =
      syncMs === null
        ? undefined
        : new FakeDisk(journal, syncMs === 0 ? undefined : () => clock.sleep(ms(syncMs)));
    if (disk !== undefined) disk.isCramped = isCramped;
    await running.open(node, {
      ...own,
      disk,
      hidesStarts: !world.isStartGiven,
      hooks: { ...hooks, holds: held.add },
    });
    holdings.set(node, held);
  }

  const cluster: Cluster = {
    network: running.network,
    shift: { wallMs: 0, monoMs: 0 },
    linkDelays: null,
    flood: null,
    cacheOf: running.node,
    spoilDisk(node, problem) {
      const disk = running.diskOf(node);
      if (disk !== undefined) disk.problem = problem;
    },
    isSafe: (node, text) => Buffer.from(running.diskOf(node)?.safe ?? []).includes(text),
    members: () =>
      running
        .node(nodes[0] as string)
        .members()
        .members.map(({ id }) => id),
    restart(node, disk) {
      const journal = disk === "lost" ? undefined : running.diskOf(node)?.drawCrash(pick);
      if (disk !== "cramped") return start(node, journal === undefined ? startOf("rejoin") : {}, journal);
      return start(node, {}, journal, true).catch((error: unknown) => {
        if (!isDiskFull(error)) throw error;
        return start(node, {}, journal);
      });
    },
    holdingsOf: (node) => (holdings.get(node) as Holdings).gauges(nodes.length),
    async openAlone() {
      const { policy, limits, clockSkewMs } = setupOf({ ...world, room: "ample" });
      const cache = await open({
        policy,
        limits,
        clockSkewMs,
        clock: shifted(clock, cluster.shift),
        random: randomOf(pick),
        hooks,
      });
      alone.push(cache);
      return cache;
    },
    async stop() {
      await Promise.all([...alone.map((cache) => cache.stop()), running.stop()]);
    },
  };
  await Promise.all(
    nodes.map((node, place) => start(node, { ...startOf("new"), incarnation: world.incarnations[place] })),
  );
  return cluster;
}

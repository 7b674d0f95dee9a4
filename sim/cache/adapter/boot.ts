/** Starts a cache node on a simulated machine, configured according to the plan. */
import {
  type Cache,
  type CacheOptions,
  type CacheRecord,
  DEFAULT_LIMITS,
  type Policy,
  type PolicyKit,
  type PolicyNode,
} from "../../../src/index.ts";
import type { ClusterCache } from "../../../src/cluster/member.ts";
import { createValues } from "../../../src/storage/store/serializer.ts";
import { membersAtFirst } from "../../engine/contract/members.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { SystemNode } from "../../engine/contract/system-node.ts";
import { watchAnnouncements } from "../monitors/announcements.ts";
import { createHoldings } from "../monitors/holdings.ts";
import { requireKept } from "../monitors/kept-records.ts";
import type { MachineEnv, NetworkPort } from "../../engine/world/machines/machine-env.ts";
import { MachineStopped } from "../../engine/world/machines/hooks.ts";
import { PRESENT } from "../../engine/world/machines/release.ts";
import { type Watches, watchIncarnation } from "../monitors/watches.ts";
import { type Contents, lateNode, nodeOf } from "./cache-node.ts";
import { fingerprint, haveSameExpiry, replicasOf } from "./cache-replicas.ts";
import { knownMembers, membersOf } from "./cache-members.ts";
import { notingWrites, ownCopiesOf } from "./own-copies.ts";
import { withProcessClock } from "./process-clock.ts";
import { serializerOf } from "./serializer.ts";
import { policyNamed } from "../../../src/policies/index.ts";
import type { Starts } from "./other-release.ts";
import { watchIsolation } from "./isolation.ts";
import { join } from "./joined.ts";
import { sharedFiles } from "./shared-files.ts";
import { consensusHooks } from "./consensus-hooks.ts";
import { createEnding, type Ending } from "./ending.ts";
import { wireFormatsOf } from "./cache-frames.ts";
import { createPerformers } from "./performers.ts";
import { announces, awaitsCatchUp, forgetsEarly, nearCopiesOf } from "./cache-settings.ts";
import {
  type Incarnation,
  incarnationOf,
  isJoining,
  JOURNAL_ENTRIES_MAX,
  LOG_SLACK_BYTES,
  needsClockChecks,
} from "./incarnation.ts";
import { storedIn } from "./kit-storage.ts";
import { withCapacity } from "./node-capacity.ts";
import { storedKeyOf } from "./protocols.ts";
import { withLargeStore } from "./large-store.ts";
import { hasApiOperations, knownFaults } from "./uses.ts";
import { UnansweredWrites } from "../workload/api/unanswered-writes.ts";
import { firstFaultUs } from "../../engine/run/first-fault.ts";
import { unmetered } from "./work-meter.ts";

/** The longest key in bytes. A plan's keys have up to 1024 characters, each of up to three bytes. */
const KEY_BYTES_MAX = 3072;

export function boot(env: MachineEnv, plan: Plan, policy: Policy, starts: Starts): SystemNode {
  const holdings = createHoldings(plan.network.duplicate > 0 ? 2 : 1);
  const machine = withProcessClock(env, plan, holdings);
  const incarnation = incarnationOf(machine, plan, policy);
  let policyNode: PolicyNode | undefined;
  let policyKit: PolicyKit | undefined;
  const watches = watchIncarnation(incarnation, holdings, () => policyNode?.fill !== undefined);
  const { monitor, journal } = watches;
  const ending = createEnding(machine, plan.cluster.transport === "connections");
  const files = sharedFiles(plan, machine);
  let isPolicyBroken = false;
  const hasPolicyThrown = (): boolean => isPolicyBroken;
  const writes =
    hasApiOperations(plan) && firstFaultUs(plan) === Infinity
      ? new UnansweredWrites(machine.clock, plan, policy)
      : null;
  const observed: Policy = {
    ...watches.policy,
    create(kit) {
      policyKit = kit;
      try {
        const node = notingWrites(watches.policy.create(kit), plan);
        return (policyNode = writes?.watch(node) ?? node);
      } catch (error) {
        isPolicyBroken = !(error instanceof MachineStopped);
        throw error;
      }
    },
  };
  const { network, mustSuspectAll } = watchIsolation(incarnation, ending.network);
  const given = withCapacity(incarnation, optionsOf(incarnation, observed, watches, network, files));
  const { options, contents, metered } = withLargeStore(
    incarnation,
    given,
    contentsOf(incarnation, watches, ending, starts.serializer ?? given.serializer, {
      policyNode: () => policyNode,
      stored: (key) => (policyKit === undefined ? {} : storedIn(policyKit, storedKeyOf(plan, key))),
    }),
  );
  const performerFor = createPerformers(machine, plan, policy, {
    // Other releases may support only the real file system, so they get no simulated files.
    files: machine.release === PRESENT ? files : null,
    look: (key) => monitor?.look?.(key),
    mustSuspectAll,
    writes,
  });
  const listen = announces(plan) ? watchAnnouncements(machine, plan, policy) : null;
  const performerOf = (cache: Cache): SystemNode["perform"] => {
    watches.started(cache);
    listen?.(cache);
    return performerFor(cache);
  };
  // A node loses its data when it restarts without a write-ahead log or on a new disk, which ends some of the
  // policy's guarantees. Report that here, since the node itself may never detect it.
  const hasLostData = incarnation.isKept ? machine.disk.number > 1 : machine.incarnation > 1;
  if (hasLostData && policy.promisesUntil?.["memory-lost"] !== undefined) {
    machine.hooks.sometimes("memory-lost");
  }
  if (isJoining(plan, policy)) {
    let joined: ClusterCache | null = null;
    const start = async () =>
      (joined = await join(machine, options, plan, journal ? metered(journal.disk) : undefined));
    return {
      ...lateNode(machine, plan, contents, performerOf, { start, hasPolicyThrown }),
      // Give the handover as much time as the whole run, so that a leaving node whose keys nobody takes over
      // is still up when the run ends.
      leave: () => joined?.leave({ limitMs: Math.ceil(plan.phases.endMs) }) ?? null,
    };
  }
  if (journal !== null) {
    const requireAll = requireKept(machine, plan, incarnation.graceMs);
    // A single node whose disk was replaced or damaged has no peer to copy its records from, so it may start
    // without them.
    const hasLostOnlyDisk =
      plan.cluster.machines.length === 1 && (machine.disk.number > 1 || hasRotted(plan, machine));
    const performerAfter = (cache: Cache) => {
      // The promise is deliberately not awaited. If `requireAll` finds a record missing, the node keeps
      // running, and the rejection fails the run through the invariant `no-unhandled-rejection`.
      if (!hasLostOnlyDisk) void unmetered((nowMs: number) => requireAll(cache, nowMs))(incarnation.nowMs());
      void journal.folder?.requireOwn();
      return performerOf(cache);
    };
    const start = (): Promise<Cache> =>
      starts.openCache({
        durability: "journal",
        disk: metered(journal.disk),
        ...options,
        ...startOf(machine, plan, policy),
      });
    return lateNode(machine, plan, contents, performerAfter, { start, hasPolicyThrown });
  }
  const isStartedAsNew = plan.thresholds?.["toldNew"] !== undefined && machine.incarnation === 1;
  const cache = starts.createCache(isStartedAsNew ? { ...options, start: "new" } : options);
  return nodeOf(plan, contents, () => cache, performerOf(cache));
}

function hasRotted(plan: Plan, machine: MachineEnv): boolean {
  return knownFaults(plan).some(
    ({ kind, startMs }) => kind === "bit-rot" && startMs * 1000 <= machine.trueUs(),
  );
}

function optionsOf(
  incarnation: Incarnation,
  policy: Policy,
  watches: Watches,
  port: NetworkPort,
  files: ReturnType<typeof sharedFiles>,
): CacheOptions {
  const { machine, plan, timing, ttlMode, hasNear } = incarnation;
  const { health, sizes, limits, eviction, parameters } = incarnation.settings;
  const { clockSkewMs = 0, clockDriftPpm = 0 } = plan;
  const network = watches.monitor?.listenTo?.(port) ?? port;
  return {
    transport: plan.monitors === "basic" ? network : withInnerFrames(network),
    clock: machine.clock,
    policy,
    members: membersOf(plan, membersAtFirst(plan)),
    policyOptions: parameters,
    replication: plan.cluster.replication,
    ttlMode,
    clockSkewMs,
    clockDriftPpm,
    ...((plan.timing !== undefined || plan.protocol === "redis") && { timing }),
    health,
    random: () => machine.random(),
    hooks: {
      sizes,
      files,
      trustsClock: !needsClockChecks(plan),
      wireFormats: wireFormatsOf(plan, machine.id),
      ...consensusHooks(machine),
      ...watches.hooks,
    },
    ...(hasNear && { nearCopies: nearCopiesOf(plan) }),
    serializer: serializerOf(plan),
    limits: {
      keyBytesMax: KEY_BYTES_MAX,
      journalEntriesMax: JOURNAL_ENTRIES_MAX,
      logSlackBytes: LOG_SLACK_BYTES,
      ...limits,
    },
    eviction,
    ...(plan.nodeOptions?.ttlJitter !== undefined && { ttlJitter: plan.nodeOptions.ttlJitter }),
    onEvent: watches.onEvent,
  };
}

function contentsOf(
  incarnation: Incarnation,
  watches: Watches,
  ending: Ending,
  serializer: CacheOptions["serializer"],
  { policyNode, stored }: Pick<Contents, "policyNode" | "stored">,
): Contents {
  const { plan, policy, ttlMode, graceMs, nowMs } = incarnation;
  const { changes, gauges, leftovers, cutOff, mayStartOver, status = () => null } = watches;
  function fingerprints(): (record: CacheRecord) => string {
    if (!policy.hasFixedOwners) return ({ value }) => String(value);
    const hasExpiry = haveSameExpiry(plan, ttlMode, incarnation.isKept);
    return (record) => fingerprint(record, hasExpiry);
  }
  const values = createValues(serializer, DEFAULT_LIMITS);
  const ends = {
    graceMs,
    clockSkewMs: plan.clockSkewMs ?? 0,
    ttlMode,
    forgetsEarly: forgetsEarly(plan, policy),
  };
  return {
    // Only policies with fixed replicas track the membership.
    members: (cache) => (policy.hasFixedOwners ? knownMembers(cache, changes) : null),
    hasRecovered: awaitsCatchUp(policy.background)
      ? (cache) => cache.getStateSnapshot().catchUp.isDone
      : null,
    replicas: (cache) =>
      ownCopiesOf(policyNode(), plan, values) ??
      replicasOf(plan, cache.getStateSnapshot(), nowMs(), ends, fingerprints(), values),
    changes,
    gauges,
    leftovers,
    end: (cache) => ending.end(cache),
    cutOff,
    mayStartOver,
    status,
    policyNode,
    stored,
  };
}

/**
 * The option `start` of a node with a write-ahead log. A node on a replaced disk finds out by itself that it
 * has run before. An earlier release needs to be told, and so may a user's policy. Most plans skip that
 * question at the first start. A single node starts on a damaged log only with `rejoin`, so the simulated
 * operator passes that.
 */
function startOf(machine: MachineEnv, plan: Plan, policy: Policy): Pick<CacheOptions, "start"> {
  const { disk, release } = machine;
  if (plan.cluster.machines.length === 1 && hasRotted(plan, machine)) return { start: "rejoin" };
  if (disk.number > 1)
    return release === PRESENT && policyNamed(policy.name) !== undefined ? {} : { start: "rejoin" };
  return plan.releases === undefined && needsClockChecks(plan) ? {} : { start: "new" };
}

const BEFORE = 3;
const BEHIND = 5;
const OTHER_BYTE = 0xa5;
/**
 * Small frames share a buffer of this size, because allocating one per frame would cost more than decoding
 * it.
 */
const CHUNK_BYTES = 4096;

/** Delivers each frame as a slice of a larger buffer with other bytes around it, as happens with TCP. */
function withInnerFrames(network: NetworkPort): NetworkPort {
  let buffer = new ArrayBuffer(0);
  let chunk = new Uint8Array(buffer);
  let used = 0;

  function inChunk(frame: Uint8Array): Uint8Array {
    const length = BEFORE + frame.length + BEHIND;
    if (used + length > chunk.length) {
      buffer = new ArrayBuffer(Math.max(length, CHUNK_BYTES));
      chunk = new Uint8Array(buffer).fill(OTHER_BYTE);
      used = 0;
    }
    const start = used + BEFORE;
    used += length;
    chunk.set(frame, start);
    return new Uint8Array(buffer, start, frame.length);
  }

  return {
    ...network,
    onFrame: (receive) => network.onFrame((from, frame) => receive(from, inChunk(frame))),
  };
}

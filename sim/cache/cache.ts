/** Binds the cache to the harness. The other files of this folder are parts of the binding. */
import {
  type Cache,
  type CacheOptions,
  type CacheRecord,
  CRASHPOINTS,
  createAbsoluteTtlClock,
  createCache,
  createPlacement,
  createRelativeTtlClock,
  DEFAULT_LIMITS,
  DEFAULT_TIMING,
  DETOURS,
  type Disk,
  edgeOf,
  HEALTH_CHANGES,
  MESSAGE_TYPES,
  messageTypeOf,
  openCache,
  policies,
  type Policy,
  PROBES,
  REACH_NEEDS,
  slowestRate,
  type TtlMode,
} from "../../src/index.ts";
import type { ClusterCache } from "../../src/cluster/member.ts";
import { createValues } from "../../src/local/serializer.ts";
import { majorityOf } from "../../src/membership/placement.ts";
import { prefixOf } from "../../src/local/key-names.ts";
import { createAuditTail } from "./audit-tail.ts";
import { gaugesOf, leftoversOf } from "./cache-accounts.ts";
import { describeFrame } from "./cache-frames.ts";
import { type Contents, lateNode, nodeOf } from "./cache-node.ts";
import { fingerprint, replicasOf } from "./cache-replicas.ts";
import { knownMembers, membersOf, zonesOf } from "./cache-members.ts";
import { tellCache } from "./cache-words.ts";
import { membersAtFirst, membersAtLast } from "../contract/members.ts";
import type { Plan } from "../contract/plan.ts";
import { PolicyFileError } from "../contract/policy-file.ts";
import { policyName } from "../contract/policy-text.ts";
import type { System, SystemNode } from "../contract/system.ts";
import { PART } from "./many-operations.ts";
import { withProcessClock } from "./process-clock.ts";
import { serializerOf } from "./serializer.ts";
import { amongReleases, type Starts, startsOf, type StartsOn } from "./other-release.ts";
import { createRelay, join, REMOVE_AFTER_MS } from "./joined.ts";
import { createFigures } from "./figures.ts";
import { createHoldings } from "./holdings.ts";
import { withInnerFrames } from "./inner-frames.ts";
import { sharedFiles } from "./shared-files.ts";
import { openFolder } from "./journal-folder.ts";
import { watchJournal } from "./journal-size.ts";
import { watchSafeJournal } from "./safe-journal.ts";
import { createChangeWatch } from "./change-watch.ts";
import { followed } from "./witness/followed-policy.ts";
import { createTrailWatch } from "./trails.ts";
import { createWitness } from "./witness/witness.ts";
import { requireKept } from "./kept-records.ts";
import { watchFailovers } from "./failovers.ts";
import { watchFullStarts } from "./full-starts.ts";
import { watchKeptLives } from "./kept-lives.ts";
import { createEnding } from "./ending.ts";
import { createEvictionWatch } from "./evictions.ts";
import { wireFormatsOf } from "./later-release.ts";
import { createLinks } from "./links.ts";
import { createPerformers } from "./performers.ts";
import { cachePrograms } from "./processes.ts";
import { checkPolicyModule } from "./policy-shape.ts";
import type { SystemNote } from "../contract/system-note.ts";
import type { MachineEnv } from "../world/machines/machine-env.ts";
import { PRESENT } from "../world/machines/release.ts";
import {
  forgetsEarly,
  keepingOf,
  nearCopiesOf,
  parametersOf,
  servingTiming,
  settingsOf,
  SMALL_WORLD,
  THRESHOLDS,
  TIMINGS,
} from "./cache-settings.ts";
import { isRegular, usesNearCopies } from "./uses.ts";
import { checkedIn, mistakeIn, stateIn, STATES } from "./cache-states.ts";
import { cacheWorkload } from "./workload/index.ts";

/** The keys of a plan have up to 1024 characters of up to three bytes each. */
const KEY_BYTES_MAX = 3072;
/**
 * The harness receives every entry when it is written. Entries that a node keeps longer outlive the young
 * generation, and collecting them is expensive.
 */
const JOURNAL_ENTRIES_MAX = 100;
/** A small value, so that most runs rewrite the journal on disk a few times. */
const LOG_SLACK_BYTES = 1000;

const PROTOCOLS = {
  redis: "Clients have connections to the server for clients of Redis on their machine.",
  many: "Clients ask for several keys of a namespace in one call.",
  groups: "Clients delete keys by clearing their namespaces.",
};

export const cacheSystem: System = createCacheSystem(policies);

/**
 * Returns the cache with these policies.
 *
 * @param others how to start nodes of other releases, by name
 */
export function createCacheSystem(
  choice: readonly Policy[],
  starts: Starts = { createCache, openCache },
  others: ReadonlyMap<string, StartsOn> = new Map(),
): System {
  return {
    name: "cache",
    policies: choice,
    hooks: { detours: DETOURS, probes: PROBES, crashpoints: CRASHPOINTS, needs: REACH_NEEDS },
    workload: cacheWorkload,
    processes: [...new Set(choice.flatMap(({ background }) => background))],
    programs: cachePrograms,
    boot(machine, plan) {
      const present = others.size === 0 ? starts : amongReleases(starts, true)(machine);
      const own = machine.release === PRESENT ? present : others.get(machine.release)?.(machine);
      if (own === undefined) throw new RangeError(`no release of the cache is called "${machine.release}"`);
      return boot(machine, plan, policyOf(plan, choice), own);
    },
    connect: (machine, plan) =>
      isJoining(plan, policyOf(plan, choice)) ? createRelay(machine) : createLinks(machine),
    describeFrame,
    messages: MESSAGE_TYPES,
    kindOf: messageTypeOf,
    stateChanges: HEALTH_CHANGES,
    states: STATES,
    timings: TIMINGS,
    thresholds: THRESHOLDS,
    smallWorld: SMALL_WORLD,
    parametersOf: (plan) => parametersOf(plan, policyOf(plan, choice).parameters),
    tellsRecovery: true,
    protocols: PROTOCOLS,
    tell: tellCache,
    owners(key, plan) {
      // Clearing moves the keys of a namespace to others.
      if (plan.protocol === "groups") return [];
      if (!policyOf(plan, choice).hasFixedOwners) return null;
      const { replication } = plan.cluster;
      const placement = createPlacement({ nodes: membersAtLast(plan), replication, zones: zonesOf(plan) });
      return placement.ownersOf(plan.protocol === "many" ? prefixOf(PART, "") + key : key);
    },
    withPolicy(file, module) {
      const checked = checkPolicyModule(module);
      if ("problem" in checked) throw new PolicyFileError(`${file}: ${checked.problem}`);
      return createCacheSystem([...choice, { ...checked.policy, name: file }], starts, others);
    },
    withReleases(releases, policy) {
      const own = policyOf({ policy }, choice);
      const added = [...releases].map(([name, release]) => [name, startsOf(release, own)] as const);
      return createCacheSystem(choice, starts, new Map(added));
    },
  };
}

function policyOf(plan: Pick<Plan, "policy">, choice: readonly Policy[]): Policy {
  const wanted = policyName(plan.policy);
  const policy = choice.find(({ name }) => name === wanted);
  if (policy === undefined) {
    const names = choice.map(({ name }) => name).join(", ");
    throw new RangeError(`the cache has no policy "${plan.policy}"; it has ${names}`);
  }
  return policy;
}

function boot(env: MachineEnv, plan: Plan, policy: Policy, starts: Starts): SystemNode {
  const holdings = createHoldings(plan.network.duplicate > 0 ? 2 : 1);
  const machine = withProcessClock(env, plan, holdings);
  const { clock } = machine;
  const timing = { ...DEFAULT_TIMING, ...plan.timing, ...(plan.protocol === "redis" && servingTiming(plan)) };
  const { clockSkewMs = 0, clockDriftPpm = 0 } = plan;
  const { health, sizes, limits, eviction, parameters } = settingsOf(plan, policy);
  const hasNear = usesNearCopies(plan, policy);
  const ttlMode = ttlModeOf(plan, policy);
  const ttl = ttlMode === "relative" ? createRelativeTtlClock(clock, 0) : createAbsoluteTtlClock(clock, 0);
  const graceMs =
    ttlMode === "relative" ? timing.graceMs / slowestRate(clockDriftPpm) : timing.graceMs + clockSkewMs;
  const isKept = plan.cluster.durability === "journal" && policy.durability.includes("journal");
  const witness = isRegular(plan, policy)
    ? createWitness(machine, plan, {
        readers: parameters["read"] ?? majorityOf(plan.cluster.replication),
        writesBack: policy.name === "abd",
        writers: parameters["write"] ?? majorityOf(plan.cluster.replication),
        removeAfterMs: isJoining(plan, policy) && plan.changes !== undefined ? REMOVE_AFTER_MS : null,
        isKept,
        holders: hasNear
          ? (parameters["write"] ?? policy.acknowledgedBy?.(plan.cluster.replication, parameters) ?? null)
          : null,
        isRelative: ttlMode === "relative",
        nowMs: () => ttl.nowMs(),
      })
    : null;
  const folder = isKept ? openFolder(plan, machine.disk) : null;
  // Other releases do not say what they have found.
  const safe = isKept && machine.release === PRESENT ? watchSafeJournal(folder?.disk ?? machine.disk) : null;
  const keptLives = safe === null ? null : watchKeptLives(machine, plan, safe, witness?.standing);
  const fullStarts = watchFullStarts(async () => folder?.hasSpareRoom() ?? false);
  const journal = isKept
    ? watchJournal(safe?.disk ?? folder?.disk ?? machine.disk, limits["logSlackBytes"] ?? LOG_SLACK_BYTES)
    : null;
  // Nobody tells what a node reads from its disk.
  const isTold = !isKept || machine.incarnation === 1;
  const evictions = eviction === "lru" && isTold ? createEvictionWatch(limits, () => ttl.nowMs()) : null;
  const auditTail = createAuditTail(JOURNAL_ENTRIES_MAX);
  const trailProblemOf = createTrailWatch();
  const changes = createChangeWatch(machine, plan, !isJoining(plan, policy));
  const ending = createEnding(machine, plan.cluster.transport === "connections");
  const files = sharedFiles(plan, machine);
  // Other releases may know only those of the computer.
  const ownFiles = machine.release === PRESENT ? files : null;
  let present: Cache | null = null;
  // Other releases may tell less.
  const figures = machine.release === PRESENT ? createFigures(plan, policy, () => clock.now().monoMs) : null;
  const failovers = watchFailovers(machine, plan, () => present?.getStateSnapshot());
  const options: CacheOptions = {
    transport: withInnerFrames(witness?.listenTo(ending.network) ?? ending.network),
    clock,
    policy: followed(witness?.follow(policy) ?? policy, machine, plan, safe),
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
      ...machine.hooks,
      sometimes(probe) {
        machine.hooks.sometimes(probe);
        failovers.reached(probe);
        witness?.reached(probe);
      },
      witness: evictions?.besides(witness?.hooks) ?? witness?.hooks,
      sizes,
      files,
      wireFormats: wireFormatsOf(plan, machine.id),
      ...(keptLives !== null && {
        journal: {
          watch: (log, life) => keptLives.watch(log, life),
          found(log) {
            keptLives.found(log);
            fullStarts.found(log);
          },
        },
      }),
      holds: holdings.add,
      whenCutOff: holdings.whenCutOff,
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
    onEvent: (event) => {
      auditTail.note(event);
      const { type, operation } = event;
      const amount = type === "cache.cleanup.completed" ? event.evictions : undefined;
      const note: SystemNote = {
        type,
        operation,
        edge: edgeOf(type),
        amount,
        data: event,
        checked: checkedIn(event),
        becomes: stateIn(event),
        survived: mistakeIn(event),
        contradiction:
          failovers.problemOf(event) ?? trailProblemOf(event) ?? figures?.note(event, present) ?? undefined,
      };
      machine.journal(note);
      changes.note(event);
      // A load that has found nothing may replace what was evicted.
      if (eviction === "refuse") witness?.note(event);
    },
  };
  const fingerprintOf = policy.hasFixedOwners
    ? (record: CacheRecord) => fingerprint(record, ttlMode)
    : ({ value }: CacheRecord) => String(value);
  const values = createValues(options.serializer, DEFAULT_LIMITS);
  const ends = { graceMs, clockSkewMs: plan.clockSkewMs ?? 0, forgetsEarly: forgetsEarly(plan, policy) };
  const keeping = keepingOf(plan, policy);
  const contents: Contents = {
    // Not every policy can change its members.
    members: (cache) => (policy.hasFixedOwners ? knownMembers(cache) : null),
    replicas: (cache) => replicasOf(cache.getStateSnapshot(), ttl.nowMs(), ends, fingerprintOf, values),
    changes,
    gauges(cache) {
      const stats = cache.getStats();
      return [
        ...gaugesOf(cache, plan, machine.incarnation > 1, stats),
        ...(evictions?.gauges(stats) ?? []),
        ...(journal?.gauges() ?? []),
        ...(safe?.gauges(cache.getStateSnapshot().records) ?? []),
        ...(folder?.gauges() ?? []),
        ...(figures?.gauges(cache, stats) ?? []),
      ];
    },
    leftovers: (cache) => [
      ...leftoversOf(cache, holdings, machine.timers, keeping),
      auditTail.gauge(cache),
      ...(keptLives?.leftovers() ?? []),
    ],
    end: (cache) => ending.end(cache),
    cutOff() {
      witness?.end();
      changes.end();
      holdings.cutOff();
      folder?.cutOff();
      present = null;
    },
  };
  const performerFor = createPerformers(machine, plan, policy, {
    files: ownFiles,
    look: (key) => witness?.look(key),
  });
  const performerOf = (cache: Cache): SystemNode["perform"] => {
    changes.add(cache);
    present = cache;
    return performerFor(cache);
  };
  // The node does not know this, but its memory is lost whether it finds out or not.
  if (!isKept && machine.incarnation > 1 && policy.promisesUntil?.["memory-lost"] !== undefined) {
    machine.hooks.sometimes("memory-lost");
  }
  if (isJoining(plan, policy)) {
    let joined: ClusterCache | null = null;
    const start = async () => (joined = await join(machine, options, plan, journal?.disk));
    const performerWhenReady = (cache: Cache) => {
      witness?.ready(cache.members().members.map(({ id }) => id));
      return performerOf(cache);
    };
    return {
      ...lateNode(machine, plan, contents, performerWhenReady, start),
      // However long it takes: a node that nobody relieves is still there when the run ends.
      leave: () => joined?.leave({ limitMs: Math.ceil(plan.phases.endMs) }) ?? null,
    };
  }
  if (journal !== null) {
    const requireAll = requireKept(machine, plan, graceMs);
    const performerAfter = (cache: Cache) => {
      // The node goes on, and the run breaks `no-unhandled-rejection`.
      void requireAll(cache, ttl.nowMs());
      void folder?.requireOwn();
      return performerOf(cache);
    };
    return lateNode(machine, plan, contents, performerAfter, () =>
      fullStarts.tried(() => openFromDisk(journal.disk, machine.disk.number, options, starts)),
    );
  }
  const isToldNew = plan.thresholds?.["toldNew"] !== undefined && machine.incarnation === 1;
  const cache = starts.createCache(isToldNew ? { ...options, start: "new" } : options);
  return nodeOf(plan, contents, () => cache, performerOf(cache));
}

/** Whether nodes find and join their cluster. Not every policy can change its members. */
function isJoining({ cluster }: Plan, { hasFixedOwners }: Policy): boolean {
  return cluster.discovery === true && hasFixedOwners;
}

/** If a policy supports only wall clocks, it uses them even if the plan asks for other ones. */
function ttlModeOf({ cluster }: Plan, { ttlModes = ["absolute"] }: Policy): TtlMode {
  const { ttlMode = "absolute" } = cluster;
  return ttlModes.includes(ttlMode) ? ttlMode : "absolute";
}

/** Reads the disk first, like a service does before it listens. */
function openFromDisk(disk: Disk, number: number, options: CacheOptions, starts: Starts): Promise<Cache> {
  // Whoever replaces a disk knows that the last one had a journal.
  const told = number === 1 ? {} : ({ start: "rejoin" } as const);
  return starts.openCache({ ...options, ...told, durability: "journal", disk });
}

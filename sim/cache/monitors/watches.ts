/** Gathers everything that watches one incarnation of a cache node from outside. */
import { type Cache, type CacheOptions, type Disk, edgeOf, type Policy } from "../../../src/index.ts";
import { majorityOf } from "../../../src/replication/membership/placement.ts";
import type { SystemNote } from "../../engine/contract/system-note.ts";
import { PRESENT } from "../../engine/world/machines/release.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import { gaugesOf, hasTakenOverIn, leftoversOf, usageOf } from "../adapter/cache-accounts.ts";
import type { Contents } from "../adapter/cache-node.ts";
import { REMOVE_AFTER_MS } from "../adapter/joined.ts";
import { openFolder } from "../adapter/wal-folder.ts";
import { evicts, keepingOf, refuses } from "../adapter/cache-settings.ts";
import { hasFault, isRegular } from "../adapter/uses.ts";
import { checkedIn, mistakeIn, stateIn } from "../adapter/cache-states.ts";
import { type Incarnation, isJoining, JOURNAL_ENTRIES_MAX, LOG_SLACK_BYTES } from "../adapter/incarnation.ts";
import { createAuditTail, createTrailWatch } from "./event-watches.ts";
import { createStatusWatch, reportsStatus } from "../adapter/cache-status.ts";
import { createFigures } from "./statistics.ts";
import type { Holdings } from "./holdings.ts";
import { type FullStarts, watchFullStarts, watchJournal } from "./wal-size.ts";
import { promisingSafely, type SafeJournal, watchSafeJournal } from "./synced-wal.ts";
import { createChangeWatch } from "./change-watch.ts";
import { createBasicMonitor } from "./basic-monitor.ts";
import { createNodeMonitor, type MonitorOptions } from "./node-monitor.ts";
import { watchFailovers } from "./failovers.ts";
import { watchKeptIncarnations } from "./kept-incarnations.ts";
import { createEvictionWatch, recountingEvictions } from "./evictions.ts";
import { countingHolders } from "./acknowledged.ts";
import { askingAgain } from "./repeated-questions.ts";
import { keepingOrder } from "./primary-watch.ts";
import { bringingUp } from "./quorum-watch.ts";
import { heedingRoom } from "./room-watch.ts";
import { checkingAnswers, namingIncarnations } from "./reported-answers.ts";
import { checkingSources } from "./reported-sources.ts";
import { reporterOf } from "./watching.ts";

type Witness = ReturnType<typeof createNodeMonitor>;
type Hooks = NonNullable<CacheOptions["hooks"]>;

export interface Watches extends Pick<Contents, "changes" | "gauges" | "leftovers" | "cutOff"> {
  /** Null if the policy promises too little for one, or the plan has only basic monitors. */
  readonly witness: Witness | null;
  /** The policy, with those who follow its steps. */
  readonly policy: Policy;
  readonly hooks: Hooks;
  /** Null if the node has no journal. */
  readonly journal: WatchedDisk | null;
  readonly onEvent: NonNullable<CacheOptions["onEvent"]>;
  readonly status?: Contents["status"];
  /** The node has started. */
  started(cache: Cache): void;
}

interface WatchedDisk {
  /** What the node gets as its disk. */
  readonly disk: Disk;
  readonly folder: ReturnType<typeof openFolder>;
  readonly fullStarts: FullStarts | null;
}

interface DiskWatches extends WatchedDisk {
  readonly safe: ReturnType<typeof watchSafeJournal> | null;
  readonly keptIncarnations: ReturnType<typeof watchKeptIncarnations> | null;
  readonly size: ReturnType<typeof watchJournal>;
  readonly fullStarts: FullStarts;
}

export function watchIncarnation(incarnation: Incarnation, holdings: Holdings): Watches {
  const { plan, machine } = incarnation;
  const isBasic =
    plan.monitors === "basic" || swapsIdentities(plan) || plan.disk?.capacityBytes !== undefined;
  const watches = isBasic ? basicWatches(incarnation, holdings) : allWatches(incarnation, holdings);
  // Other releases may have no readiness probe.
  return reportsStatus(plan) && machine.release === PRESENT ? withStatus(watches) : watches;
}

/** The cross-replica monitors assume that a machine keeps its name, and that its disk has only what it wrote last. */
function swapsIdentities(plan: Plan): boolean {
  return hasFault(plan, "older-disk", "foreign-disk", "new-name");
}

function withStatus(watches: Watches): Watches {
  const status = createStatusWatch();
  const { journal } = watches;
  return {
    ...watches,
    journal: journal && { ...journal, disk: status.counted(journal.disk) },
    status: () => status.read(),
    onEvent(event) {
      status.note(event);
      watches.onEvent(event);
    },
    started(cache) {
      watches.started(cache);
      status.started(cache);
    },
  };
}

/** Wraps neither the policy, nor the network, nor the disk. */
function basicWatches(incarnation: Incarnation, holdings: Holdings): Watches {
  const { machine, plan, policy, isKept } = incarnation;
  // A load that has found nothing may replace what was evicted.
  const isMonitored =
    isRegular(plan, policy) && incarnation.settings.eviction === "refuse" && !swapsIdentities(plan);
  const monitor = isMonitored ? createBasicMonitor(machine, plan, monitorOptionsOf(incarnation)) : null;
  const folder = isKept ? openFolder(plan, machine.disk) : null;
  const changes = createChangeWatch(machine, plan, !isJoining(plan, policy));
  const keeping = keepingOf(plan, policy);
  return {
    witness: null,
    journal: isKept ? { disk: folder?.disk ?? machine.disk, folder, fullStarts: null } : null,
    changes,
    policy,
    hooks: {
      holds: holdings.add,
      whenCutOff: holdings.whenCutOff,
      ...machine.hooks,
      onKey: recountingEvictions((event, key) => machine.hooks.onKey?.(event, key)),
      sometimes(probe) {
        machine.hooks.sometimes(probe);
        monitor?.reached(probe);
      },
      witness: monitor?.hooks,
    },
    onEvent(event) {
      machine.journal(noteOf(event, undefined));
      changes.note(event);
      monitor?.note(event);
    },
    started: (cache) => changes.add(cache),
    gauges: (cache) => usageOf(cache, plan, hasTakenOverIn(cache, machine.incarnation)),
    leftovers: (cache) => leftoversOf(cache, holdings, machine.timers, keeping),
    cutOff() {
      monitor?.end();
      changes.end();
      holdings.cutOff();
      folder?.cutOff();
    },
  };
}

function allWatches(incarnation: Incarnation, holdings: Holdings): Watches {
  const { machine, plan, policy, isKept, nowMs } = incarnation;
  const { limits, eviction } = incarnation.settings;
  const witness = isRegular(plan, policy)
    ? createNodeMonitor(machine, plan, monitorOptionsOf(incarnation))
    : null;
  const journal = isKept ? watchDisk(incarnation, witness) : null;
  // No hook reports the records that a node reads from its disk.
  const isObserved = !isKept || machine.incarnation === 1;
  const evictions = eviction === "lru" && isObserved ? createEvictionWatch(limits, nowMs) : null;
  const auditTail = createAuditTail(JOURNAL_ENTRIES_MAX);
  const trailProblemOf = createTrailWatch();
  const changes = createChangeWatch(machine, plan, !isJoining(plan, policy));
  let present: Cache | null = null;
  // Other releases may report less.
  const figures =
    machine.release === PRESENT ? createFigures(plan, policy, () => machine.clock.now().monoMs) : null;
  const failovers = watchFailovers(machine, plan, () => present?.getStateSnapshot());
  const keeping = keepingOf(plan, policy);
  return {
    witness,
    journal,
    changes,
    policy: followed(witness?.follow(policy) ?? policy, machine, plan, journal?.safe ?? null),
    hooks: {
      holds: holdings.add,
      whenCutOff: holdings.whenCutOff,
      ...machine.hooks,
      onKey: recountingEvictions((event, key) => machine.hooks.onKey?.(event, key)),
      sometimes(probe) {
        machine.hooks.sometimes(probe);
        failovers.reached(probe);
        witness?.reached(probe);
      },
      witness: evictions?.besides(witness?.hooks) ?? witness?.hooks,
      ...(journal !== null && journalHooksOf(journal)),
    },
    onEvent(event) {
      auditTail.note(event);
      const contradiction =
        failovers.problemOf(event) ?? trailProblemOf(event) ?? figures?.note(event, present);
      machine.journal(noteOf(event, contradiction ?? undefined));
      changes.note(event);
      // A load that has found nothing may replace what was evicted.
      if (eviction === "refuse") witness?.note(event);
    },
    started(cache) {
      changes.add(cache);
      present = cache;
    },
    gauges(cache) {
      const stats = cache.getStats();
      return [
        ...gaugesOf(cache, plan, hasTakenOverIn(cache, machine.incarnation), stats),
        ...(evictions?.gauges(stats) ?? []),
        ...(journal?.size.gauges() ?? []),
        ...(journal?.safe?.gauges(cache.getStateSnapshot().records) ?? []),
        ...(journal?.folder?.gauges() ?? []),
        ...(figures?.gauges(cache, stats) ?? []),
      ];
    },
    leftovers: (cache) => [
      ...leftoversOf(cache, holdings, machine.timers, keeping),
      auditTail.gauge(cache),
      ...(journal?.keptIncarnations?.leftovers() ?? []),
    ],
    cutOff() {
      witness?.end();
      changes.end();
      holdings.cutOff();
      journal?.folder?.cutOff();
      present = null;
    },
  };
}

function monitorOptionsOf({
  plan,
  policy,
  settings,
  isKept,
  hasNear,
  ttlMode,
  nowMs,
}: Incarnation): MonitorOptions {
  const { parameters } = settings;
  const majority = majorityOf(plan.cluster.replication);
  const writers = parameters["write"] ?? majority;
  // A full node does not take everything, and a peer does not say that a detour has cut its list short.
  const takesAll = !refuses(plan) && !evicts(plan) && plan.detours?.["short-lists"] === undefined;
  return {
    readers: parameters["read"] ?? majority,
    writesBack: policy.name === "abd",
    writers,
    takesAll,
    recoversAll: takesAll && writers >= majority,
    removeAfterMs: isJoining(plan, policy) && plan.changes !== undefined ? REMOVE_AFTER_MS : null,
    isKept,
    holders: hasNear
      ? (parameters["write"] ?? policy.acknowledgedBy?.(plan.cluster.replication, parameters) ?? null)
      : null,
    isRelative: ttlMode === "relative",
    nowMs,
  };
}

function watchDisk({ machine, plan, settings }: Incarnation, witness: Witness | null): DiskWatches {
  const folder = openFolder(plan, machine.disk);
  // Other releases do not say what they have found.
  const safe = machine.release === PRESENT ? watchSafeJournal(folder?.disk ?? machine.disk) : null;
  const keptIncarnations =
    safe === null ? null : watchKeptIncarnations(machine, plan, safe, witness?.standing);
  const fullStarts = watchFullStarts(async () => folder?.hasSpareRoom() ?? false);
  const size = watchJournal(
    safe?.disk ?? folder?.disk ?? machine.disk,
    settings.limits["logSlackBytes"] ?? LOG_SLACK_BYTES,
  );
  return { disk: size.disk, folder, safe, keptIncarnations, size, fullStarts };
}

function journalHooksOf({ keptIncarnations, fullStarts }: DiskWatches): Pick<Hooks, "journal"> {
  if (keptIncarnations === null) return {};
  return {
    journal: {
      watch: (log, incarnationState) => keptIncarnations.watch(log, incarnationState),
      found(log) {
        keptIncarnations.found(log);
        fullStarts.found(log);
      },
    },
  };
}

function noteOf(event: Parameters<Watches["onEvent"]>[0], contradiction: string | undefined): SystemNote {
  const { type, operation } = event;
  return {
    type,
    operation,
    edge: edgeOf(type),
    amount: type === "cache.cleanup.completed" ? event.evictions : undefined,
    data: event,
    checked: checkedIn(event),
    becomes: stateIn(event),
    survived: mistakeIn(event),
    contradiction,
  };
}

/**
 * The same policy. If it promises anything at all, this reports nodes that report something untrue, or do not do what they have said
 * to each other.
 *
 * @param safe what the node's disk has; null without a journal
 */
function followed(
  policy: Policy,
  machine: Pick<MachineEnv, "id" | "incarnation" | "journal">,
  plan: Plan,
  safe: Pick<SafeJournal, "life"> | null,
): Policy {
  if (policy.promises.length === 0) return policy;
  const report = reporterOf(machine);
  const counting = countingHolders(namingIncarnations(policy, report), machine, plan, report);
  const checking = askingAgain(
    checkingSources(checkingAnswers(counting, report), plan, report),
    plan,
    report,
  );
  if (policy.name === "paxos" && safe !== null) return promisingSafely(checking, safe, report);
  if (policy.name === "abd") return heedingRoom(checking, report);
  if (policy.name === "quorum") return heedingRoom(bringingUp(checking, report), report);
  return policy.name === "async-primary" ? keepingOrder(checking, plan, report) : checking;
}

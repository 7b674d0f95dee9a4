/**
 * The cache settings that a plan can set (intervals, thresholds and sizes), and the ranges of their random
 * values in "small worlds", which are runs with tiny limits.
 */
import type {
  Eviction,
  HealthThresholds,
  Limits,
  NearCopiesOptions,
  Policy,
  SIZES,
} from "../../../src/index.ts";
import { SubjectFileError } from "../../engine/contract/subject-file.ts";
import { DEFAULT_HEALTH } from "../../../src/base/observe/node-health.ts";
import { DEFAULT_TIMING } from "../../../src/base/options.ts";
import { durationText } from "../../engine/world/quantities/quantity-text.ts";
import { messageOf } from "../../../src/base/errors.ts";
import { type PolicyParameters, resolveParameters } from "../../../src/base/policy-parameters.ts";
import { majorityOf } from "../../../src/replication/membership/placement.ts";
import { HEDGE } from "../../../src/replication/quorum/hedging.ts";
import { membersAtFirst } from "../../engine/contract/members.ts";
import { checksAccounting, type Plan } from "../../engine/contract/plan.ts";
import { parseSubject } from "../../engine/contract/subject-text.ts";
import type { SmallWorld } from "../../engine/contract/system.ts";
import { injects } from "../../engine/world/faults/sequence.ts";

/** The `Timing` fields that a plan may set. The deadline is excluded, because each operation has its own. */
export const TIMINGS = {
  retryMs: "After how long a silent replica is asked again.",
  retryMsMax: "The longest wait between two retries.",
  expiryMs: "How often expired records are cleared away.",
  graceMs: "How long deleted and expired records are kept.",
  healthMs: "How often a node pings its peers.",
  statisticsMs: "How often statistics are written down.",
  repairMs: "How often replicas are compared.",
  stampAheadMs: "How far the timestamp of a write may be ahead of a node's wall clock.",
  failoverMs:
    "How long a leader may be silent before it is replaced. It sets healthMs under async-primary, and retryMs and retryMsMax under multi-paxos.",
} satisfies Partial<Record<keyof typeof DEFAULT_TIMING | "failoverMs", string>>;

/** The defaults that decide how soon nodes retry, fail over and repair. A study prints them. */
export const MEASURED_DEFAULTS: Readonly<Record<string, string | number>> = {
  ...Object.fromEntries(
    (["retryMs", "retryMsMax", "healthMs", "repairMs"] as const).map((name) => [
      `timing.${name}`,
      durationText(DEFAULT_TIMING[name]),
    ]),
  ),
  "thresholds.suspectedAfter": DEFAULT_HEALTH.suspectedAfter,
};

const HEALTH = {
  degradedAfter: "How many unanswered pings mark a healthy node as degraded.",
  unhealthyAfter: "How many unanswered pings mark a node as unhealthy.",
  suspectedAfter: "How many pings a leader may miss before another node takes over its keys.",
  healthyAfter: "How many answered pings in a row mark a node as healthy again.",
} satisfies Record<keyof HealthThresholds, string>;

const SIZE_TEXTS = {
  versionsPerPull: "How many record versions a node lists in one catch-up request.",
  charactersPerPage:
    "The size of one page of transferred records, in characters. A short record has about 75.",
  rangesPerComparison: "Ranges of keys that one request compares.",
  keysPerRange:
    "During repair, a key range with at most this many keys is listed instead of being split further.",
  keysPerFetch: "Records that one request fetches.",
  recordsPerSettling: "How many tombstones the replicas agree to drop in one batch.",
  hintsPerRound: "How many missed writes (hints) are delivered to a replica in one batch.",
  changesPerView: "No effect. Saved plans name it.",
  changesPerTree: "No effect. Saved plans name it.",
  recordsPerStep:
    "How many records a long background task scans per step. Nodes with more records catch up by Merkle trees.",
  recordsPerLeaf: "How many records are hashed into one leaf of the Merkle tree that replicas compare.",
  lateAnswers: "For how many writes a node keeps waiting for late responses.",
  writesUnderWay: "For how many keys a primary replicates writes at the same time.",
  promisedKeys: "For how many keys a replica remembers its Paxos promise.",
  ownRecords:
    "How many records of other replicas a node remembers, to update them without a Paxos prepare round.",
  ownVersions: "How many of its own records a node may update without a Paxos prepare round.",
  ownCharacters: "The longest value, in characters, that a node remembers under ownRecords.",
  ledKeys: "How many keys a primary tracks as their leader before it starts to forget some.",
  writesPerRound: "How many unacknowledged writes a primary resends in one batch.",
  requestsWaiting:
    "How many requests a node queues until it may serve them. Senders must retry further ones.",
  callSlots:
    "The size of the fast lookup table for pending requests, at least 16. Further requests use a slower lookup.",
  answerTimes: "After this many response time samples, the weight of older samples is halved.",
  ownersKnown: "Keys whose owners a node remembers.",
  recordsPerLook: "How many records one cleanup step scans for obsolete ones.",
  dropsPerStep: "How many obsolete records one cleanup step drops.",
  dropsTogether: "How many obsolete records are dropped in one batch.",
  replacedPerStep: "How many already overwritten records one cleanup step skips.",
  placesPerTrim: "How many slots of dropped records are freed in one batch.",
  changesTold: "How many recent changes a node keeps for its subscribers.",
  changesPerAnswer: "How many changes a subscriber receives in one response.",
  nearSlots: "The initial capacity of a node's near cache, in entries.",
  watcherSilenceMs:
    "Milliseconds after which a silent node is not told any more that its near copies are outdated.",
  strangerMs: "Milliseconds after which a node that is gone, and is no member, is forgotten.",
  callersNotLetIn:
    "How many incoming connections may be in their handshake at once. The node closes further ones.",
  failedLoads: "Keys whose failed loads a node remembers.",
  bytesPerKeyPage: "The size of one page of a key listing, in bytes.",
  listingsBegun: "No effect. Saved plans name it.",
  locksSeen: "How many locks of other holders a node remembers.",
  journalBytesPerRead: "Bytes of its journal that a node reads at a time when it starts.",
  journalBytesPerPart:
    "Bytes that a node writes at a time when it writes its journal anew. The journal is then a file in a folder, with a lock.",
  snapshotBytesPerPart: "Bytes of a snapshot that a node writes or reads at a time.",
  shortPercent:
    "When less than this percentage of its capacity is free, a node drops obsolete records early.",
} satisfies Record<keyof typeof SIZES, string>;

const LIMITS = {
  recordsMax: "Records that a node keeps. A full one refuses new keys.",
  bytesMax: "Bytes of all values with their keys. A full node refuses more.",
  stubsMax:
    "How many versions of deleted and evicted values a node keeps. If set, a full node evicts values instead of rejecting writes.",
  hintsMax: "How many writes (hints) a node keeps for replicas that did not acknowledge them.",
  loadsMax: "Loaders that a node runs at a time. Further loads are queued or shed.",
  queuedLoadsMax: "Loads that may wait because of loadsMax. By default, none may.",
  logSlackBytes: "Bytes by which a journal may exceed twice its size after the last rewrite.",
} satisfies Partial<Record<keyof Limits, string>>;

/** Settings of the application that embeds the cache. */
const PROGRAM = {
  workPerTurn:
    "How many tasks a node runs before it yields to timers and messages. If set, the node uses the clock code of a real process.",
  serializer: "Uses a custom serializer, whose output is short (1), longer (2), or several pages long (3).",
  toldNew:
    "If set to any number, a new node is told that it never stored data, and skips asking its peers about that.",
  countsStarts:
    "If set to any number, the policy counts its starts in kit.durable, which it must not use otherwise. A lost count breaks no-contradiction.",
  announces:
    "Any number: nodes announce expired and evicted values, as for keyspace notifications. A false announcement breaks no-contradiction.",
  pipelineOrder: "The server for Redis clients runs with --pipeline-order batched (1) or node (2).",
  laterMessages:
    "Simulates mixed releases: with the value n, one machine in every n + 1 also supports a future wire format.",
};

/** Settings for runs with a large store. See `large-store.ts`. */
const LARGE_STORE = {
  keysAtStart:
    "Keys that the first members hold when the run begins, besides those of the clients. It implies toldNew.",
  recordsPerEvent: "Records that a node may read or write at one instant. More break the invariant bounds.",
  bytesPerEvent:
    "Bytes of keys, frames and log entries that a node may hash at one instant. More break the invariant bounds.",
};

/**
 * Policy parameters. Parameters written in the plan's policy name take precedence, and policies ignore those
 * that they lack.
 */
const PARAMETERS = {
  [HEDGE.name]: "Percentile of answer times after which a read asks more owners than it needs.",
  read: "The read quorum R. With N replicas, a write then needs N - R + 1 of them, and at least a majority.",
};

export const THRESHOLDS: Readonly<Record<string, string>> = {
  ...HEALTH,
  ...SIZE_TEXTS,
  ...LIMITS,
  ...PROGRAM,
  ...LARGE_STORE,
  ...PARAMETERS,
};

const {
  /**
   * Never randomized: a replica that remembers too few Paxos promises would reject ballots even when no other
   * proposer competes.
   */
  promisedKeys: _promisedKeys,
  /**
   * This limit is never randomized, because a small value makes a restarted node catch up by comparing Merkle
   * trees, which takes longer than most scenarios allow.
   */
  recordsPerStep: _recordsPerStep,
  ...DRAWN_SIZES
} = SIZE_TEXTS;

/** A byte limit higher than the clients of any run can reach. */
const BYTES_OF_NO_RUN = 10_000_000;

/**
 * Awkward machine names and keys, for runs that test edge cases. The machine names sort differently by code
 * unit and by locale. Some keys look alike but differ, and some collide with properties of `Object`.
 */
const NAMES = {
  machines: [
    "B1",
    "a1",
    "Node-2",
    "node-10",
    "DB.eu",
    "cache-7d9f8b6c5d-x2x9k.eu-west-1a.example",
    "Z_9",
    "b-1",
    "10",
    "9",
  ],
  keys: [
    "user:10",
    "User:1",
    "user:1",
    "caf\u00e9",
    "cafe\u0301",
    "constructor",
    "\u{1f352}",
    "\ufb01",
    "__proto__",
    " ",
    "10",
    "9",
  ],
};

/** Ranges for tiny size limits, so that pages and batches hold only one to three records. */
export const SMALL_SIZES: SmallWorld["thresholds"] = {
  ...Object.fromEntries(Object.keys(DRAWN_SIZES).map((name) => [name, { min: 1, max: 3 }])),
  charactersPerPage: { min: 1, max: 225 },
  journalBytesPerRead: { min: 20, max: 500 },
  journalBytesPerPart: { min: 20, max: 500 },
  snapshotBytesPerPart: { min: 500, max: 5000 },
  ownCharacters: { min: 1, max: 12 },
  shortPercent: { min: 50, max: 400 },
  watcherSilenceMs: { min: 300, max: 3000 },
  strangerMs: { min: 300, max: 3000 },
};

/**
 * Ranges for a "small world": tiny size limits and short periods, so that short runs reach the edge cases.
 */
export const SMALL_WORLD: SmallWorld = {
  timing: {
    retryMs: { min: 20, max: 200 },
    expiryMs: { min: 100, max: 1000 },
    graceMs: { min: 4000, max: 8000 },
    healthMs: { min: 300, max: 2000 },
    repairMs: { min: 300, max: 1000 },
  },
  thresholds: {
    suspectedAfter: { min: 1, max: 3 },
    healthyAfter: { min: 1, max: 3 },
    ...SMALL_SIZES,
    // Set a byte limit that no run reaches, because a node tracks its size in bytes only if it has such a
    // limit.
    bytesMax: { min: BYTES_OF_NO_RUN, max: 2 * BYTES_OF_NO_RUN },
    // Requests that find the queue full retry after `retryMs`. With one slot, some readers of a key would
    // miss their deadline.
    requestsWaiting: { min: 2, max: 3 },
    hintsMax: { min: 1, max: 3 },
    logSlackBytes: { min: 1, max: 300 },
    workPerTurn: { min: 1, max: 3 },
    serializer: { min: 1, max: 2 },
    laterMessages: { min: 1, max: 3 },
    toldNew: { min: 1, max: 1 },
    [HEDGE.name]: { min: 1, max: 100 },
    read: { min: 1, max: 3 },
  },
  // A smaller read quorum needs a larger write quorum, and a membership change waits for that many replicas.
  needAllMembers: ["read"],
  hasRelativeTtl: true,
  names: NAMES,
};

/**
 * Whether replicas are under memory pressure from the start. Each then purges a tombstone at its own time,
 * once all replicas have it.
 */
export function forgetsEarly(
  { thresholds }: Plan,
  { endsWithOperations = false }: Pick<Policy, "endsWithOperations">,
): boolean {
  return endsWithOperations && (thresholds?.["shortPercent"] ?? 0) > 100;
}

/** Whether a node may come under memory pressure at some point in the run. */
export function mayLackCapacity({ thresholds = {} }: Plan): boolean {
  const { recordsMax, bytesMax = BYTES_OF_NO_RUN, shortPercent = 0 } = thresholds;
  return recordsMax !== undefined || bytesMax < BYTES_OF_NO_RUN || shortPercent >= 100;
}

/** A period between scans for expired records that is shorter than any randomly chosen one. */
const SOON_MS = 50;

/** Settings that determine what an idle cluster's nodes may still hold, for the leak checks. */
export interface IdleAllowance {
  /**
   * Whether all replicas are always under memory pressure and scan very often, so that no tombstone lasts
   * more than a few seconds.
   */
  readonly forgetsSoon: boolean;
  /** The replication factor, or null if keys have no fixed replicas. */
  readonly replication: number | null;
  readonly fillsDisks: boolean;
  /**
   * The seed addresses, if nodes use peer discovery. A node keeps dialing each address that is not a
   * member's, which takes one timer per address.
   */
  readonly addresses?: readonly string[];
  /**
   * Whether timers and open requests are compared with the numbers that the built-in background tasks need.
   * Default: true.
   */
  readonly countsBackgroundWork?: boolean;
  /** Whether every node must have caught up. Default: true. */
  readonly awaitsCatchUp?: boolean;
  /**
   * The number of nodes in the plan. The leak checks allow more resources the more nodes a node knows, so
   * they also check that it knows no more than this.
   */
  readonly nodeCountMax?: number;
}

/**
 * Only the `repair` process refills a restarted node, so the simulator waits for a node to catch up only if
 * the policy runs it.
 */
export function awaitsCatchUp(background: Policy["background"]): boolean {
  return background.includes("repair");
}

export function keepingOf(
  { cluster, disk, faults, timing, thresholds, monitors, rules }: Plan,
  { endsWithOperations = false, hasFixedOwners, background }: Policy,
): IdleAllowance {
  const { replication } = cluster;
  const { shortPercent = 0 } = thresholds ?? {};
  const { expiryMs = Infinity } = timing ?? {};
  return {
    forgetsSoon: endsWithOperations && expiryMs <= SOON_MS && shortPercent > 100 * replication,
    countsBackgroundWork: checksAccounting({ monitors, rules }),
    awaitsCatchUp: awaitsCatchUp(background),
    nodeCountMax: cluster.machines.length + faults.filter(({ kind }) => kind === "new-name").length,
    replication: hasFixedOwners ? replication : null,
    fillsDisks: disk?.capacityBytes !== undefined || faults.some((fault) => injects(fault, "full-disk")),
    ...(cluster.discovery === true && { addresses: membersAtFirst({ cluster }) }),
  };
}

/** Whether the plan makes full nodes evict values, in which case any read may miss. */
export function evicts({ thresholds }: Pick<Plan, "thresholds">): boolean {
  return thresholds?.["stubsMax"] !== undefined;
}

/**
 * Whether nodes use LRU eviction, even if they never become full. Such nodes report their cache hits to the
 * other replicas, and reconfigure the cluster to exclude unreachable members.
 */
export function usesLru(plan: Pick<Plan, "thresholds" | "nodeOptions">): boolean {
  return evicts(plan) || plan.nodeOptions?.eviction === "lru";
}

/**
 * Whether the simulator subscribes to the nodes' announcements of expired and evicted values. It does not
 * with the Redis server, which has its own subscription.
 */
export function announces({ thresholds, protocol }: Pick<Plan, "thresholds" | "protocol">): boolean {
  return thresholds?.["announces"] !== undefined && protocol !== "redis";
}

/** Returns the plan's `--pipeline-order` setting, or undefined for the server's default. */
export function pipelineOrderOf({ thresholds }: Pick<Plan, "thresholds">): "batched" | "node" | undefined {
  return ([undefined, "batched", "node"] as const)[thresholds?.["pipelineOrder"] ?? 0];
}

/**
 * Whether the plan sets a record limit without eviction, so that full nodes reject new keys. Some replicas
 * may then never get a key.
 */
export function refuses({ thresholds }: Pick<Plan, "thresholds">): boolean {
  return thresholds?.["recordsMax"] !== undefined && thresholds["stubsMax"] === undefined;
}

/**
 * Whether the plan sets a reachable byte limit, so that a full node rejects overwriting a value with a longer
 * one.
 */
export function refusesLonger({ thresholds }: Pick<Plan, "thresholds">): boolean {
  return refuses({ thresholds }) && (thresholds?.["bytesMax"] ?? BYTES_OF_NO_RUN) < BYTES_OF_NO_RUN;
}

/** How long a near copy may be served after its value has been replaced. */
export const NEAR_STALE_MS = 200;

/**
 * Returns the near copy options. A plan that sets a small initial capacity also gets a small maximum, so that
 * copies are evicted.
 */
export function nearCopiesOf({ thresholds = {} }: Pick<Plan, "thresholds">): NearCopiesOptions {
  const { nearSlots } = thresholds;
  return { staleMsMax: NEAR_STALE_MS, ...(nearSlots !== undefined && { recordsMax: 4 * nearSlots }) };
}

/**
 * How long a change feed subscriber may keep a replaced value. It notices an unreachable node 3 s after
 * polling it, and is told that everything may have changed every 10 s.
 */
export const OUTSIDE_STALE_MS = 14_000;

/**
 * How long a subscriber to the change feed may keep its copy of a value after that value was overwritten, in
 * a run without faults.
 */
export const OUTSIDE_STALE_CALM_MS = 1000;

/** The longest time that a reply takes from the server to a client on the same machine. */
const SERVING_MS = 10;

/**
 * Returns the server's deadline, which is short enough for its response to reach the client within the plan's
 * deadline.
 */
export function servingTiming({ deadlineMs }: Plan): { readonly deadlineMs: number } {
  return { deadlineMs: Math.max(1, Math.floor(deadlineMs - SERVING_MS)) };
}

type Thresholds = NonNullable<Plan["thresholds"]>;

/** Returns the policy parameters that the plan sets. All others keep their defaults. */
export function parametersOf(
  {
    thresholds = {},
    parameters: own,
    policy,
    cluster: { replication },
  }: Pick<Plan, "thresholds" | "parameters" | "policy" | "cluster">,
  parameters: Policy["parameters"] = [],
): PolicyParameters {
  const named = parseSubject(policy, parameters)?.parameters ?? {};
  const { read } = thresholds;
  const hasOwnQuorums = named["read"] !== undefined || named["write"] !== undefined;
  const readers = read === undefined || hasOwnQuorums ? undefined : Math.min(read, replication);
  const drawn: Readonly<Record<string, number | undefined>> = {
    [HEDGE.name]: thresholds[HEDGE.name],
    read: readers,
    // Choose the write quorum so that it intersects every read quorum and every other write quorum.
    write: readers === undefined ? undefined : Math.max(replication - readers + 1, majorityOf(replication)),
    ...own,
  };
  const known = parameters.flatMap(({ name }): [string, number][] => {
    const value = drawn[name];
    return value === undefined ? [] : [[name, value]];
  });
  return { ...Object.fromEntries(known), ...named };
}

/**
 * Rejects a plan whose drawn parameters the policy has since renamed or narrowed, because the plan would no
 * longer test what it did. A policy that has no drawn parameters may run the plan of another policy.
 */
export function requireDrawnParameters(plan: Plan, policy: Policy): void {
  if (policy.parameters?.some(({ isDrawn }) => isDrawn) !== true) return;
  try {
    resolveParameters(policy, plan.cluster.replication, {
      ...plan.parameters,
      ...parametersOf(plan, policy.parameters),
    });
  } catch (error) {
    throw new SubjectFileError(messageOf(error).replace("option policyOptions.", "the plan's parameters."));
  }
}

/** Splits the thresholds of a plan or scenario into the groups that a node's options expect. */
export function settingsOf(
  plan: Pick<Plan, "thresholds" | "parameters" | "nodeOptions" | "policy" | "cluster">,
  { parameters }: Pick<Policy, "parameters"> = {},
): {
  readonly health: Thresholds;
  readonly sizes: Thresholds;
  readonly limits: Thresholds;
  readonly eviction: Eviction;
  readonly parameters: PolicyParameters;
} {
  const those = (texts: Readonly<Record<string, string>>): Thresholds =>
    Object.fromEntries(Object.entries(plan.thresholds ?? {}).filter(([name]) => Object.hasOwn(texts, name)));
  return {
    health: those(HEALTH),
    sizes: those(SIZE_TEXTS),
    limits: { ...plan.nodeOptions?.limits, ...those(LIMITS) },
    eviction: usesLru(plan) ? "lru" : "refuse",
    parameters: parametersOf(plan, parameters),
  };
}

/** What a plan may set of the cache: intervals, thresholds and sizes, and how small worlds draw them. */
import type {
  DEFAULT_TIMING,
  Eviction,
  HealthThresholds,
  Limits,
  NearCopiesOptions,
  Policy,
  SIZES,
} from "../../../src/index.ts";
import type { PolicyParameters } from "../../../src/base/policy-parameters.ts";
import { majorityOf } from "../../../src/replication/membership/placement.ts";
import { HEDGE } from "../../../src/replication/quorum/hedging.ts";
import { membersAtFirst } from "../../engine/contract/members.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { parseSubject } from "../../engine/contract/subject-text.ts";
import type { SmallWorld } from "../../engine/contract/system.ts";

/** The parts of `Timing` that a plan may set. The deadline belongs to each operation. */
export const TIMINGS = {
  retryMs: "After how long a silent replica is asked again.",
  expiryMs: "How often expired records are cleared away.",
  graceMs: "How long deleted and expired records are kept.",
  healthMs: "How often peers are asked whether they are there.",
  statisticsMs: "How often statistics are written down.",
  repairMs: "How often replicas are compared.",
} satisfies Partial<Record<keyof typeof DEFAULT_TIMING, string>>;

const HEALTH = {
  degradedAfter: "Pings without an answer that make a healthy node degraded.",
  unhealthyAfter: "Pings without an answer that make a node unhealthy.",
  suspectedAfter: "Pings without an answer after which another node leads what a node led.",
  healthyAfter: "Answers in a row that make a node healthy again.",
} satisfies Record<keyof HealthThresholds, string>;

const SIZE_TEXTS = {
  versionsPerPull: "Versions that a request for what was missed names.",
  charactersPerPage: "Characters after which a page of records ends. A short record has about 75.",
  rangesPerComparison: "Ranges of keys that one request compares.",
  keysPerRange: "Keys in a range that are named and not compared further.",
  keysPerFetch: "Records that one request fetches.",
  recordsPerSettling: "Deletions that owners agree about at a time.",
  hintsPerRound: "Records that are handed over to an owner at a time.",
  changesPerView: "No effect. Saved plans name it.",
  changesPerTree: "No effect. Saved plans name it.",
  recordsPerStep: "Records that one step of long work looks at. Nodes with more catch up by Merkle trees.",
  recordsPerLeaf: "Records that an owner sums up together to compare what it holds.",
  lateAnswers: "Writes whose late answers are awaited.",
  writesUnderWay: "Keys whose writes a primary sends to other owners.",
  promisedKeys: "Keys for which an owner remembers a promise.",
  ownRecords: "Records of others that a node may change without asking first.",
  ownVersions: "Its own records that a node may change without asking first.",
  ownCharacters: "Characters of a value of others that a node may change without asking first.",
  ledKeys: "Keys above which a primary forgets whom it led.",
  writesPerRound: "Writes that a primary sends again at a time.",
  requestsWaiting: "Requests that wait until a node may answer them. Others are asked again.",
  callSlots:
    "Places for requests that wait for an answer, 16 at least. There are others, which take longer to find.",
  answerTimes: "Answer times after which earlier ones count half.",
  ownersKnown: "Keys whose owners a node remembers.",
  recordsPerLook: "Records that are looked at in one step, for those that are past their use.",
  dropsPerStep: "Records past their use that are dropped in one step.",
  dropsTogether: "Records past their use that are dropped at a time.",
  replacedPerStep: "Records that were replaced, and are passed over at a time.",
  placesPerTrim: "Places of dropped records that are given up together.",
  changesTold: "Changes that a node remembers for programs that follow them.",
  changesPerAnswer: "Changes that a program which follows them is told at a time.",
  nearSlots: "Near copies for which there is room at first.",
  watcherSilenceMs:
    "Milliseconds after which a silent node is not told any more that its near copies are outdated.",
  strangerMs: "Milliseconds after which a node that is gone, and is no member, is forgotten.",
  callersNotLetIn: "Callers that a node hears out at a time before it lets them in. It hangs up on others.",
  failedLoads: "Keys whose failed loads a node remembers.",
  bytesPerKeyPage: "Bytes of keys after which a page of a listing ends.",
  listingsBegun: "No effect. Saved plans name it.",
  locksSeen: "Locks of others that a node has seen.",
  journalBytesPerRead: "Bytes of its journal that a node reads at a time when it starts.",
  journalBytesPerPart:
    "Bytes that a node writes at a time when it writes its journal anew. The journal is then a file in a folder, with a lock.",
  snapshotBytesPerPart: "Bytes of a snapshot that a node writes or reads at a time.",
  shortPercent:
    "Room is short, and what is past its use is forgotten early, when less than this share is left.",
} satisfies Record<keyof typeof SIZES, string>;

const LIMITS = {
  recordsMax: "Records that a node keeps. A full one refuses new keys.",
  bytesMax: "Bytes of all values with their keys. A full node refuses more.",
  stubsMax:
    "Versions that a node keeps of deleted and evicted values. A full node then evicts values, and refuses nothing.",
  hintsMax: "Records that a node keeps for owners that did not confirm them.",
  loadsMax: "Loaders that a node runs at a time. Further loads are queued or shed.",
  queuedLoadsMax: "Loads that may wait because of loadsMax. By default, none may.",
  logSlackBytes: "Bytes by which a journal may exceed twice its size after the last rewrite.",
} satisfies Partial<Record<keyof Limits, string>>;

/** How the program that has the cache is made. */
const PROGRAM = {
  workPerTurn:
    "Pieces of work after which a node lets timers and messages have their turn. It then has the clock of a process.",
  serializer:
    "The program turns values into text by itself: into short texts (1), longer ones (2), or such as fill several pages (3).",
  toldNew:
    "Any number: a node is told that it has never stored anything, and does not ask others whether that is so.",
  announces:
    "Any number: nodes announce expired and evicted values, as for keyspace notifications. A false announcement breaks no-contradiction.",
  pipelineOrder: "The server for Redis clients runs with --pipeline-order batched (1) or node (2).",
  laterMessages:
    "Machines after each that speaks a later version of messages too, as a release to come will. They do not.",
};

/** See `large-store.ts`. */
const LARGE_STORE = {
  keysAtStart:
    "Keys that the first members hold when the run begins, besides those of the clients. It implies toldNew.",
  recordsPerEvent: "Records that a node may read or write at one instant. More break the invariant bounds.",
  bytesPerEvent:
    "Bytes of keys, frames and log entries that a node may hash at one instant. More break the invariant bounds.",
};

/** Parameters of policies. Those that a plan names itself count more, and policies without them ignore them. */
const PARAMETERS = {
  [HEDGE.name]: "Percentile of answer times after which a read asks more owners than it needs.",
  read: "Owners that must answer a read. A write needs all others and one more, and at least a majority.",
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
  /** If it remembers fewer keys than are changed at a time, a replica refuses ballots that nobody has outbid. */
  promisedKeys: _promisedKeys,
  /** Catch-up by Merkle trees takes more round trips than most scenarios allow for. */
  recordsPerStep: _recordsPerStep,
  ...DRAWN_SIZES
} = SIZE_TEXTS;

/** More than clients write in any run. */
const BYTES_OF_NO_RUN = 10_000_000;

/**
 * Upper and lower case, hyphens and dots come in one order by their codes and in another one in a dictionary. Keys are any text:
 * some look alike and differ, and some are the names of what every object has.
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

/** Pages of one to three records, and rings of two. */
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

/** Small sizes and short periods. */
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
    // There is always room, and a node counts only what is limited.
    bytesMax: { min: BYTES_OF_NO_RUN, max: 2 * BYTES_OF_NO_RUN },
    // Who finds no place asks again after `retryMs`. With one place, the readers of a key would not all get a turn before their deadline.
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
  hasRelativeTtl: true,
  names: NAMES,
};

/**
 * Whether a replica finds from the beginning that room is short. Each then forgets deleted records at a moment of its own, as soon
 * as all of them know of the deletion.
 */
export function forgetsEarly(
  { thresholds }: Plan,
  { endsWithOperations = false }: Pick<Policy, "endsWithOperations">,
): boolean {
  return endsWithOperations && (thresholds?.["shortPercent"] ?? 0) > 100;
}

/** No small world clears away what has ended so often. */
const SOON_MS = 50;

/** What the nodes of a cluster at rest still hold. */
export interface Keeping {
  /**
   * Whether all replicas of a key find that room is short, whatever they hold, and look for what they may forget all the time.
   * Then they have no deleted records after a few seconds.
   */
  readonly forgetsSoon: boolean;
  /** Null where keys have no fixed replicas. */
  readonly replication: number | null;
  /** Whether a disk may be full at some time. */
  readonly fillsDisks: boolean;
  /** With discovery, a node goes on calling these machines when they are no members, and has a timer for each. */
  readonly addresses?: readonly string[];
}

export function keepingOf(
  { cluster, faults, timing, thresholds }: Plan,
  { endsWithOperations = false, hasFixedOwners }: Pick<Policy, "endsWithOperations" | "hasFixedOwners">,
): Keeping {
  const { replication } = cluster;
  const { shortPercent = 0 } = thresholds ?? {};
  const { expiryMs = Infinity } = timing ?? {};
  return {
    forgetsSoon: endsWithOperations && expiryMs <= SOON_MS && shortPercent > 100 * replication,
    replication: hasFixedOwners ? replication : null,
    fillsDisks: faults.some(({ kind }) => kind === "full-disk"),
    ...(cluster.discovery === true && { addresses: membersAtFirst({ cluster }) }),
  };
}

/** Whether a full node evicts values. Then any read may miss. */
export function evicts({ thresholds }: Pick<Plan, "thresholds">): boolean {
  return thresholds?.["stubsMax"] !== undefined;
}

/** Whether nodes announce the values that they lose. A server does not: it listens to its node by itself. */
export function announces({ thresholds, protocol }: Pick<Plan, "thresholds" | "protocol">): boolean {
  return thresholds?.["announces"] !== undefined && protocol !== "redis";
}

/** Undefined for the server's default. */
export function pipelineOrderOf({ thresholds }: Pick<Plan, "thresholds">): "batched" | "node" | undefined {
  return ([undefined, "batched", "node"] as const)[thresholds?.["pipelineOrder"] ?? 0];
}

/** Whether a full node refuses new keys, and the plan leaves little room. Then some replicas of a key may lack it for good. */
export function refuses({ thresholds }: Pick<Plan, "thresholds">): boolean {
  return thresholds?.["recordsMax"] !== undefined && thresholds["stubsMax"] === undefined;
}

/** Whether a full node refuses values that are longer than those before them, and the plan leaves little room. */
export function refusesLonger({ thresholds }: Pick<Plan, "thresholds">): boolean {
  return refuses({ thresholds }) && (thresholds?.["bytesMax"] ?? BYTES_OF_NO_RUN) < BYTES_OF_NO_RUN;
}

/** How long a near copy may be served after its value has been replaced. */
export const NEAR_STALE_MS = 200;

/** Where there is little room for near copies at first, there never is much, and the oldest give way to others. */
export function nearCopiesOf({ thresholds = {} }: Pick<Plan, "thresholds">): NearCopiesOptions {
  const { nearSlots } = thresholds;
  return { staleMsMax: NEAR_STALE_MS, ...(nearSlots !== undefined && { recordsMax: 4 * nearSlots }) };
}

/**
 * How long a program that follows changes may keep what has been replaced. If it cannot reach a node, it hears every
 * 10 s that everything may have changed, and finds out 3 s after asking that the node is silent.
 */
export const OUTSIDE_STALE_MS = 14_000;

/** The same where nothing goes wrong. */
export const OUTSIDE_STALE_CALM_MS = 1000;

/** The longest time that a reply takes from the server to a client on the same machine. */
const SERVING_MS = 10;

/** The server gives up early enough for its answer to reach the client in time. */
export function servingTiming({ deadlineMs }: Plan): { readonly deadlineMs: number } {
  return { deadlineMs: Math.max(1, Math.floor(deadlineMs - SERVING_MS)) };
}

type Thresholds = NonNullable<Plan["thresholds"]>;

/** The parameters that a plan gives its policy. All others have their usual values. */
export function parametersOf(
  { thresholds = {}, policy, cluster: { replication } }: Pick<Plan, "thresholds" | "policy" | "cluster">,
  parameters: Policy["parameters"] = [],
): PolicyParameters {
  const named = parseSubject(policy, parameters)?.parameters ?? {};
  const { read } = thresholds;
  const hasOwnQuorums = named["read"] !== undefined || named["write"] !== undefined;
  const readers = read === undefined || hasOwnQuorums ? undefined : Math.min(read, replication);
  const drawn: Readonly<Record<string, number | undefined>> = {
    [HEDGE.name]: thresholds[HEDGE.name],
    read: readers,
    // So every read meets every write, and so do two writes.
    write: readers === undefined ? undefined : Math.max(replication - readers + 1, majorityOf(replication)),
  };
  const known = parameters.flatMap(({ name }): [string, number][] => {
    const value = drawn[name];
    return value === undefined ? [] : [[name, value]];
  });
  return { ...Object.fromEntries(known), ...named };
}

/** The thresholds of a plan, as the options of a node take them. */
export function settingsOf(
  plan: Plan,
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
    limits: those(LIMITS),
    eviction: evicts(plan) ? "lru" : "refuse",
    parameters: parametersOf(plan, parameters),
  };
}

/** What is drawn for a cluster that is compared with a model: its options, and what may happen to it. */
import type { CacheSetup } from "../../../../src/node/setup.ts";
import type { Draw } from "../../../engine/kernel/draw.ts";
import { SMALL_SIZES } from "../../adapter/cache-settings.ts";

export const EVENTS = [
  "cut",
  "restart",
  "move",
  "sleep",
  "setBack",
  "clear",
  "deleteTag",
  "powerLoss",
  "loseJournal",
  "lose",
  "forget",
  "outage",
  "fill",
  "absence",
  "lateWrites",
  "fullDisk",
  "halfWrites",
  "fullRestart",
  "listAgain",
  "rivals",
  "twoForget",
  "backup",
  "newcomerForgets",
  "loseOne",
  "runOut",
  "oneFull",
  "loseClearing",
  "crampedRestart",
] as const;
export type EventName = (typeof EVENTS)[number];
/** These need a node that is no member. */
const WITH_SPARE: ReadonlySet<EventName> = new Set([
  "move",
  "lose",
  "absence",
  "lateWrites",
  "clear",
  "rivals",
  "twoForget",
  "newcomerForgets",
]);
const CLEARING: ReadonlySet<EventName> = new Set(["clear", "loseClearing"]);
const WITH_JOURNAL: ReadonlySet<EventName> = new Set([
  "powerLoss",
  "loseJournal",
  "fullDisk",
  "fullRestart",
  "crampedRestart",
]);

/** The first node follows changes, and stays a member. */
export const NODES = ["a", "b", "c", "d", "e", "f"] as const;

export const DEFAULT_TTL_MS = 900;
export const BACKING_MS = 25;
const SKEW_MS = 10;
export const STALE_MS = 120;
/** With small sizes, replicas forget a node with near copies that is silent for so long. */
export const SILENCE_MS = 300;
export const TIMING = {
  retryMs: 20,
  retryMsMax: 80,
  expiryMs: 150,
  graceMs: 2000,
  healthMs: 250,
  repairMs: 200,
};
export const SLEEP_MS_MAX = 2 * TIMING.graceMs;
/** Nobody waits so long. Whatever nodes forget, they forget because room is short. */
const LONG_GRACE_MS = 100_000;
const ALWAYS_SHORT_PERCENT = 400;
/** Nodes forget ended records when half of this is used, so only a client that fills them meets the limit. */
export const TIGHT_RECORDS = 32;
export const TIGHT_BYTES = 4000;
/** Three values of this length are more than one message holds. */
const LONG_VALUE = 250_000;
/** A step makes at most so many calls for one key. */
export const CALLS_PER_KEY = 3;
/** A call may delete a value and load it anew. If a node remembered fewer changes, followers could be told that they have missed some. */
const CHANGES_PER_KEY = 2 * CALLS_PER_KEY;

/** With `short`, nodes always find that room is short. With `tight`, a client can fill them. */
export type Room = "ample" | "short" | "tight";

export interface World {
  readonly policy: string;
  /** The first of them are the members. */
  readonly nodes: readonly string[];
  /** The number of the first incarnation of each. */
  readonly incarnations: readonly number[];
  readonly memberCount: number;
  readonly replication: number;
  readonly latencyMs: number;
  /** How long a sync of a journal takes. Null without journals. */
  readonly syncMs: number | null;
  readonly isRelative: boolean;
  /** By how much the wall clock of each node is ahead. */
  readonly aheadsMs: readonly number[];
  readonly isHedged: boolean;
  readonly hasNear: boolean;
  /** Nodes then find out by themselves that a near copy is outdated. */
  readonly losesInvalidations: boolean;
  /** Replicas confirm near copies late, so that something can come in between. */
  readonly backsLate: boolean;
  /** Whether nodes are told that they are new, or have forgotten something. Otherwise they find that out. */
  readonly isStartGiven: boolean;
  /** The node that clients use most, so that what it remembers of a key meets the next call. */
  readonly favourite: string | null;
  readonly followerCount: number;
  readonly room: Room;
  readonly sizes: Readonly<Record<string, number>>;
  readonly keys: readonly string[];
  readonly namespace: string | undefined;
  readonly valueLength: number;
  /** Most are left out, so that one does not hide what another does. */
  readonly events: readonly EventName[];
  /** Which share of the steps are events. */
  readonly eventShare: number;
}

export function drawWorld(policy: string, draw: Draw): World {
  const isSo = (name: string, share = 0.5): boolean => draw.uniform(name) < share;
  const memberCount = draw.pick("members", [1, 2, 3, 3, 3, 3, 4, 4, 5, 5]);
  const isLong = isSo("long", 0.07);
  const keyCount = isLong ? 8 : draw.pick("keys", [1, 3, 8]);
  const hasJournal = !isLong && isSo("journal", 0.4);
  // A long value that is lost on its way is waited for, and nothing is forgotten meanwhile.
  const room = isLong ? "ample" : draw.pick<Room>("room", ["ample", "ample", "short", "short", "tight"]);
  const share = draw.pick("events", [0.25, 0.5]);
  const events = EVENTS.filter((name) => {
    // With a spare, a single member is hardly ever alone.
    if (memberCount === 1 && WITH_SPARE.has(name) && isSo("alone")) return false;
    if (name === "fill" || name === "oneFull") return room === "tight";
    // What was cleared takes up room for as long as it would have lived.
    if (name === "loseClearing" && policy !== "async-primary") return false;
    if (CLEARING.has(name) && room === "tight") return false;
    if (WITH_JOURNAL.has(name)) return hasJournal && isSo(name);
    return isSo(`event ${name}`, name === "outage" ? 0.6 : share);
  });
  // Names decide which nodes own keys, and the generation of the namespace.
  const firstKey = draw.int("first key", 10, 90);
  const hasSpare = events.some((name) => WITH_SPARE.has(name));
  const nodes = NODES.slice(0, memberCount + (hasSpare ? 1 : 0));
  return {
    policy,
    nodes,
    incarnations: nodes.map((node) => (isSo("lives") ? draw.int(`life ${node}`, 1, 300) : 1)),
    memberCount,
    replication: Math.min(memberCount, draw.pick("replication", [1, 2, 3, 3, 3, 3, 3, 5])),
    latencyMs: draw.int("latency", 0, 2),
    syncMs: hasJournal ? draw.int("sync", 0, 3) : null,
    isRelative: !hasJournal && isSo("relative", 0.3),
    aheadsMs: nodes.map((node) => (isSo("skew", 0.3) ? draw.pick(`ahead ${node}`, [0, SKEW_MS]) : 0)),
    isHedged: (policy === "abd" || policy === "quorum") && isSo("hedged", 0.25),
    hasNear: isSo("near"),
    losesInvalidations: isSo("near") && isSo("invalidations"),
    backsLate: isSo("near") && isSo("backing", 0.3),
    isStartGiven: hasJournal || isSo("told"),
    favourite: isSo("favourite", 0.4) ? draw.pick("favourite node", nodes) : null,
    followerCount: draw.pick("followers", [1, 1, 1, 2]),
    room,
    sizes: isLong || isSo("usual", 0.125) ? {} : drawSizes(draw, keyCount),
    keys: Array.from({ length: keyCount }, (_, place) => `key ${firstKey + place}`),
    namespace:
      events.some((name) => CLEARING.has(name)) || isSo("namespace", 0.25)
        ? `part ${draw.int("part", 1, 9)}`
        : undefined,
    valueLength: isLong ? LONG_VALUE : 0,
    events,
    eventShare: draw.pick("event share", [0.2, 0.6]),
  };
}

function drawSizes(draw: Draw, keyCount: number): World["sizes"] {
  const small = Object.entries(SMALL_SIZES).filter(([name]) => draw.uniform(`small ${name}`) < 0.5);
  const sizes = Object.fromEntries(small.map(([name, { min, max }]) => [name, draw.int(name, min, max)]));
  const snapshotBytesPerPart = draw.int("snapshot", 10, 200);
  return {
    ...sizes,
    snapshotBytesPerPart,
    watcherSilenceMs: SILENCE_MS,
    changesTold: CHANGES_PER_KEY * keyCount,
  };
}

export function skewMsOf({ aheadsMs }: World): number {
  return Math.max(...aheadsMs);
}

export function sizesOf({ sizes, room }: World): World["sizes"] {
  return room === "short" ? { ...sizes, shortPercent: ALWAYS_SHORT_PERCENT } : sizes;
}

/** The options that all its nodes have. */
export function setupOf(world: World): CacheSetup {
  return {
    policy: world.policy,
    members: world.nodes.slice(0, world.memberCount),
    replication: world.replication,
    ttlMode: world.isRelative ? "relative" : "absolute",
    clockSkewMs: skewMsOf(world),
    defaultTtlMs: DEFAULT_TTL_MS,
    timing: world.room === "ample" ? TIMING : { ...TIMING, graceMs: LONG_GRACE_MS },
    limits: {
      keyBytesMax: 64,
      valueBytesMax: LONG_VALUE + 1000,
      journalEntriesMax: 20,
      logSlackBytes: 500,
      ...(world.room === "tight" && { recordsMax: TIGHT_RECORDS, bytesMax: TIGHT_BYTES }),
    },
    ...(world.isHedged && { policyOptions: { hedge: 50 } }),
    ...(world.hasNear && { nearCopies: { staleMsMax: STALE_MS } }),
  };
}

export function worldText(world: World): string {
  return [
    `${world.memberCount} ${world.memberCount === 1 ? "member" : "members"} with ${world.replication} ${world.replication === 1 ? "copy" : "copies"}`,
    `latency ${world.latencyMs} ms`,
    ...(world.syncMs === null ? [] : [`journals that sync in ${world.syncMs} ms`]),
    ...(world.isRelative ? ["relative times"] : []),
    ...(skewMsOf(world) === 0 ? [] : [`clocks ahead by ${world.aheadsMs.join("/")} ms`]),
    ...(world.isHedged ? ["hedged reads"] : []),
    ...(world.hasNear ? ["near copies"] : []),
    ...(world.losesInvalidations ? ["lost invalidations"] : []),
    ...(world.backsLate ? ["late confirmations of copies"] : []),
    ...(world.isStartGiven ? [] : ["nodes that find out whether they are new"]),
    ...(world.room === "ample" ? [] : [`${world.room} room`]),
    ...(world.namespace === undefined ? [] : ["a namespace"]),
    ...(world.valueLength === 0 ? [] : ["long values"]),
    ...(Object.keys(world.sizes).length === 0 ? [] : ["small sizes"]),
  ].join(", ");
}

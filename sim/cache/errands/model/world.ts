/** What is drawn for a cluster that is compared with a model: its options, and what may happen to it. */
import type { CacheSetup } from "../../../../src/setup.ts";
import type { Draw } from "../../../kernel/draw.ts";
import { SMALL_SIZES } from "../../cache-settings.ts";

export const EVENTS = ["cut", "restart", "move", "sleep", "setBack", "clear", "deleteTag"] as const;
export type EventName = (typeof EVENTS)[number];

/** The first node follows changes, and stays a member that never restarts. */
export const NODES = ["a", "b", "c", "d", "e"] as const;

export const STALE_MS = 120;
export const TIMING = {
  retryMs: 20,
  retryMsMax: 80,
  expiryMs: 150,
  graceMs: 2000,
  healthMs: 250,
  repairMs: 200,
};
/** Three values of this length are more than one message holds. */
const LONG_VALUE = 250_000;
/** No step changes a record so often. If a node remembered fewer changes, followers could be told that they have missed some. */
const CHANGES_PER_KEY = 3;

export interface World {
  readonly policy: string;
  /** The first of them are the members. */
  readonly nodes: readonly string[];
  readonly memberCount: number;
  readonly replication: number;
  readonly latencyMs: number;
  readonly isRelative: boolean;
  readonly hasNear: boolean;
  /** Nodes then find out by themselves that a near copy is outdated. */
  readonly losesInvalidations: boolean;
  readonly sizes: Readonly<Record<string, number>>;
  readonly keys: readonly string[];
  readonly namespace: string | undefined;
  readonly valueLength: number;
  /** Most are left out, so that one does not hide what another does. */
  readonly events: readonly EventName[];
}

export function drawWorld(policy: string, draw: Draw): World {
  const isSo = (name: string, share = 0.5): boolean => draw.uniform(name) < share;
  const memberCount = draw.pick("members", [1, 2, 3, 3, 3, 4, 5]);
  const eventShare = draw.pick("events", [0.25, 0.5]);
  const events = EVENTS.filter((name) => isSo(`event ${name}`, eventShare));
  const small = Object.entries(SMALL_SIZES).filter(([name]) => isSo(`small ${name}`));
  const sizes = Object.fromEntries(small.map(([name, { min, max }]) => [name, draw.int(name, min, max)]));
  const isLong = isSo("long", 0.1);
  const keyCount = isLong ? 8 : draw.pick("keys", [1, 3, 8]);
  return {
    policy,
    nodes: NODES.slice(0, memberCount + (events.includes("move") ? 1 : 0)),
    memberCount,
    replication: Math.min(memberCount, draw.pick("replication", [1, 2, 3, 3, 3, 5])),
    latencyMs: draw.int("latency", 0, 2),
    isRelative: isSo("relative", 0.25),
    hasNear: isSo("near"),
    losesInvalidations: isSo("near") && isSo("invalidations"),
    sizes: isLong || isSo("usual", 0.125) ? {} : { ...sizes, changesTold: CHANGES_PER_KEY * keyCount },
    keys: Array.from({ length: keyCount }, (_, number) => `key ${number}`),
    namespace: isSo("namespace") ? "part" : undefined,
    valueLength: isLong ? LONG_VALUE : 0,
    events,
  };
}

/** The options that all its nodes have. */
export function setupOf(world: World): CacheSetup {
  return {
    policy: world.policy,
    members: world.nodes.slice(0, world.memberCount),
    replication: world.replication,
    ttlMode: world.isRelative ? "relative" : "absolute",
    timing: TIMING,
    limits: { keyBytesMax: 64, valueBytesMax: LONG_VALUE + 1000, journalEntriesMax: 20 },
    ...(world.hasNear && { nearCopies: { staleMsMax: STALE_MS } }),
  };
}

export function worldText(world: World): string {
  return [
    `${world.memberCount} ${world.memberCount === 1 ? "member" : "members"} with ${world.replication} ${world.replication === 1 ? "copy" : "copies"}`,
    `latency ${world.latencyMs} ms`,
    ...(world.isRelative ? ["relative times"] : []),
    ...(world.hasNear ? ["near copies"] : []),
    ...(world.losesInvalidations ? ["lost invalidations"] : []),
    ...(world.namespace === undefined ? [] : ["a namespace"]),
    ...(world.valueLength === 0 ? [] : ["long values"]),
    ...(Object.keys(world.sizes).length === 0 ? [] : ["small sizes"]),
  ].join(", ");
}

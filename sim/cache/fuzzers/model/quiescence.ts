/** What must become true of a cluster that is left alone. Each function returns what is not true yet, or null. */
import { type CacheRecord, createPlacement, formatVersion } from "../../../../src/index.ts";
import { namedKeyOf } from "../../../../src/base/key-names.ts";
import { nowMs, reachable, type Session, sparesOf, valueText } from "./session.ts";
import { TIGHT_RECORDS } from "./world.ts";

function firstProblem(names: readonly string[], problemOf: (name: string) => string | null): string | null {
  return names.map(problemOf).find((problem) => problem !== null) ?? null;
}

/** Without those that tell the generations of namespaces and tags, which stay. */
function recordsOf({ cluster }: Session, node: string): readonly CacheRecord[] {
  const { records } = cluster.cacheOf(node).getStateSnapshot();
  return [...records.values()].filter(({ key }) => namedKeyOf(key) !== null);
}

/** How many records of the key all nodes hold together. */
export function countRecords(session: Session, key: string): number {
  const records = session.world.nodes.flatMap((node) => recordsOf(session, node));
  return records.filter((record) => namedKeyOf(record.key)?.key === key).length;
}

/** Members take each other for healthy. */
export function unhealthy({ cluster }: Session): string | null {
  const members = cluster.members();
  return firstProblem(members, (node) => {
    const { nodes } = cluster.cacheOf(node).getStateSnapshot();
    const peer = members.find((other) => other !== node && nodes.get(other)?.status !== "healthy");
    return peer === undefined ? null : `${node} takes ${peer} for ${nodes.get(peer)?.status ?? "unknown"}`;
  });
}

/** Members have caught up, and do not change. */
export function unready({ cluster }: Session): string | null {
  return firstProblem(cluster.members(), (node) => {
    const { catchUp, membership } = cluster.cacheOf(node).getStateSnapshot();
    return catchUp.isDone && membership.configuration.previous === null ? null : `${node} has not caught up`;
  });
}

/** Other nodes know that they are no members. If one joined before, it would count as one more that has lost its memory. */
export function unsettled(session: Session): string | null {
  return firstProblem(sparesOf(session), (node) => {
    const { isDone } = session.cluster.cacheOf(node).getStateSnapshot().catchUp;
    return isDone ? null : `${node} has not found out that it is no member`;
  });
}

/** The others take the node that is cut off for gone. Clients also use those that are no members. */
export function unsuspected({ world, cluster, cutOff }: Session): string | null {
  return firstProblem(cutOff === null ? [] : world.nodes.filter((node) => node !== cutOff), (node) => {
    const { nodes } = cluster.cacheOf(node).getStateSnapshot();
    return nodes.get(cutOff ?? "")?.isSuspected === true ? null : `${node} does not suspect ${cutOff}`;
  });
}

/** The replicas of each key that reach each other hold the same record. A write that was half made can then do nothing more. */
export function disagreeing(session: Session): string | null {
  const { world, cluster } = session;
  const placement = createPlacement({ nodes: cluster.members(), replication: world.replication });
  const held = new Map(reachable(session).map((node) => [node, cluster.cacheOf(node).getStateSnapshot()]));
  const keys = new Set([...held.values()].flatMap(({ records }) => [...records.keys()]));
  return firstProblem([...keys], (key) => {
    const replicas = placement.ownersOf(key).filter((replica) => held.has(replica));
    const records = replicas.map((replica) => held.get(replica)?.records.get(key));
    const versions = records.map((record) =>
      record === undefined ? "nothing" : formatVersion(record.version),
    );
    if (new Set(versions).size <= 1) return null;
    return `${replicas.join(", ")} hold ${versions.join(", ")} of "${namedKeyOf(key)?.key ?? key}"`;
  });
}

/** Members with tight room have some left. */
export function crowded({ cluster }: Session): string | null {
  return firstProblem(cluster.members(), (node) => {
    const { size } = cluster.cacheOf(node).getStateSnapshot().records;
    return size <= 0.75 * TIGHT_RECORDS ? null : `${node} has made no room`;
  });
}

/** No node holds anything that is under way. */
export function busy({ world, cluster }: Session): string | null {
  return firstProblem(world.nodes, (node) => {
    const over = cluster.holdingsOf(node).find(({ level, max }) => level > max);
    return over === undefined ? null : `${node} holds ${over.level} ${over.name}`;
  });
}

/** The loads of a node are over, also those that nobody waits for. */
export function loading({ cluster }: Session, node: string): string | null {
  const loads = cluster.holdingsOf(node).find(({ name }) => name === "keys that are being loaded");
  return loads?.level === 0 ? null : `${node} still loads`;
}

/** Each replica holds each value, though nobody reads it. */
export function unrepaired(session: Session): string | null {
  const { world, cluster, model } = session;
  const members = cluster.members();
  const placement = createPlacement({ nodes: members, replication: world.replication });
  const span = { fromMs: nowMs(session), untilMs: nowMs(session) };
  const held = members.flatMap((node) => recordsOf(session, node).map((record) => ({ node, record })));
  return firstProblem(world.keys, (key) => {
    const value = model.presenceOf(key, span) === "present" ? model.entryOf(key)?.value : undefined;
    if (value === undefined) return null;
    const name = valueText(value).slice(0, -1);
    const copies = held.filter(({ record }) => record.value?.includes(name) === true);
    const replicas = placement.ownersOf(copies[0]?.record.key ?? key);
    const lacking = replicas.find((replica) => !copies.some(({ node }) => node === replica));
    return lacking === undefined ? null : `${lacking} owns "${key}", and lacks ${valueText(value)}`;
  });
}

/** Once all values have ended, no node holds a record. */
export function leftOver(session: Session): string | null {
  const { world, happened } = session;
  // What was cleared stays for as long as it would have lived, and what leaves enough room for all of the grace.
  if (happened.has("clear") || world.room === "tight") return null;
  return firstProblem(world.nodes, (node) => {
    const [record] = recordsOf(session, node);
    if (record === undefined) return null;
    return `${node} holds a record of "${namedKeyOf(record.key)?.key}", which has ended`;
  });
}

/** Why a message is refused that no node should have sent. */
const UNREADABLE = ["truncated", "too-large", "version", "type", "checksum", "malformed"] as const;

/** This must be true at any time. */
export function unread({ world, cluster }: Session): string | null {
  return firstProblem(world.nodes, (node) => {
    const { rejectedFrames } = cluster.cacheOf(node).getStats();
    const why = UNREADABLE.find((kind) => (rejectedFrames[kind] ?? 0) > 0);
    return why === undefined ? null : `${node} refused a message as ${why}`;
  });
}

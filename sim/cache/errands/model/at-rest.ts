/** What must become true of a cluster that is left alone. Each function returns what is not true yet, or null. */
import { type CacheRecord, createPlacement } from "../../../../src/index.ts";
import { namedKeyOf } from "../../../../src/operations/key-names.ts";
import { nowMs, type Session, valueText } from "./session.ts";

function firstProblem(nodes: readonly string[], problemOf: (node: string) => string | null): string | null {
  return nodes.map(problemOf).find((problem) => problem !== null) ?? null;
}

/** Without those that tell the generations of namespaces and tags, which stay. */
function recordsOf({ cluster }: Session, node: string): readonly CacheRecord[] {
  const { records } = cluster.cacheOf(node).getStateSnapshot();
  return [...records.values()].filter(({ key }) => namedKeyOf(key) !== null);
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

/** Each owner holds each value, though nobody reads it. */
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
    const owners = placement.ownersOf(copies[0]?.record.key ?? key);
    const lacking = owners.find((owner) => !copies.some(({ node }) => node === owner));
    return lacking === undefined ? null : `${lacking} owns "${key}", and lacks ${valueText(value)}`;
  });
}

/** Once all values have ended, no node holds a record, or anything that was under way. */
export function leftOver(session: Session): string | null {
  const { world, cluster, happened } = session;
  return firstProblem(world.nodes, (node) => {
    // What was cleared stays for as long as it would have lived.
    const [record] = happened.has("clear") ? [] : recordsOf(session, node);
    if (record !== undefined)
      return `${node} holds a record of "${namedKeyOf(record.key)?.key}", which has ended`;
    const over = cluster.holdingsOf(node).find(({ level, max }) => level > max);
    return over === undefined ? null : `${node} holds ${over.level} ${over.name}`;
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

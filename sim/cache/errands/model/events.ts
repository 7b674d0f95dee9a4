/** What happens to a cluster that is compared with a model. A majority of the owners of each key is always there. */
import { ms } from "@phyxius/clock";
import type { Draw } from "../../../kernel/draw.ts";
import { getAll, setAll, TTLS_MS } from "./operations.ts";
import { drawNode, eventually, type Session, TAG } from "./session.ts";
import { type EventName, STALE_MS, TIMING } from "./world.ts";

/** Resolves with what has happened, or with null if that cannot happen now. */
type Event = (session: Session, draw: Draw) => Promise<string | null>;

/** Its primary confirms a write alone, and may take it along. */
const mayLose = ({ world }: Session): boolean => world.policy === "async-primary";

/** Ends a partition, and waits until all members can vote. */
export async function recover(session: Session): Promise<void> {
  const { cluster } = session;
  cluster.network.heal();
  session.cutOff = null;
  await eventually(session, () => {
    const late = cluster.members().find((node) => {
      const { catchUp, membership } = cluster.cacheOf(node).getStateSnapshot();
      return !catchUp.isDone || membership.configuration.previous !== null;
    });
    return late === undefined ? null : `${late} has not caught up`;
  });
}

async function cut(session: Session, draw: Draw): Promise<string | null> {
  const { world, cluster, cutOff } = session;
  if (mayLose(session) || world.replication < 3) return null;
  await recover(session);
  if (cutOff !== null) return `${cutOff} is reachable again`;
  const node = draw.pick("node", cluster.members());
  cluster.network.cut(
    [node],
    world.nodes.filter((other) => other !== node),
  );
  session.cutOff = node;
  return `${node} is cut off`;
}

async function restart(session: Session, draw: Draw): Promise<string | null> {
  const { world, cluster, happened } = session;
  // A node that starts knows nothing of a step back, and refuses the timestamps that are ahead since.
  if (mayLose(session) || world.replication < 2 || happened.has("setBack")) return null;
  await recover(session);
  const node = draw.pick("node", cluster.members().slice(1));
  cluster.restart(node);
  if (world.replication < 3) await recover(session);
  return `${node} restarts`;
}

/** One node becomes a member, or one leaves, or both. */
async function move(session: Session, draw: Draw): Promise<string | null> {
  const { world, cluster } = session;
  if (mayLose(session)) return null;
  await recover(session);
  const members = cluster.members();
  const others = world.nodes.filter((node) => !members.includes(node));
  const add = others.slice(0, draw.int("add", 0, 1));
  const mayLeave = members.length > 1 && members.length + add.length > world.replication;
  const drain = mayLeave && draw.uniform("leaves") < 0.7 ? [draw.pick("drain", members.slice(1))] : [];
  if (add.length + drain.length === 0) return null;
  await cluster.cacheOf(members[0] as string).changeMembers({ add, drain });
  await recover(session);
  return `${add[0] ?? "nobody"} joins and ${drain[0] ?? "nobody"} leaves`;
}

/** All machines sleep. Not every monotonic clock counts that time, and relative times to live need one that does. */
async function sleep(session: Session, draw: Draw): Promise<string> {
  const { world, cluster } = session;
  const sleptMs = draw.pick("for", [700, 2 * TIMING.graceMs]);
  session.sleptMs += sleptMs;
  cluster.shift.wallMs += sleptMs;
  if (world.isRelative || draw.uniform("counted") < 0.5) cluster.shift.monoMs += sleptMs;
  return `all sleep for ${sleptMs} ms`;
}

async function setBack(session: Session, draw: Draw): Promise<string | null> {
  const { world, cluster, model, happened } = session;
  // Under `quorum`, a node that has not looked at its clock between two steps knows only their sum.
  const isUncounted = cluster.shift.wallMs !== cluster.shift.monoMs;
  if (happened.has("setBack") || (world.policy === "quorum" && isUncounted)) return null;
  const byMs = draw.pick("by", [100, 2500, 2500]);
  cluster.shift.wallMs -= byMs;
  if (!world.isRelative) model.delay(byMs);
  return `all wall clocks are set back by ${byMs} ms`;
}

async function clear(session: Session, draw: Draw): Promise<string | null> {
  const { namespace } = session.world;
  if (namespace === undefined) return null;
  const cache = drawNode(session, draw);
  await cache.namespace(namespace).clear();
  session.model.delete(() => true);
  return `${cache.self} clears the namespace`;
}

async function deleteTag(session: Session, draw: Draw): Promise<string> {
  const cache = drawNode(session, draw);
  await cache.deleteTag(TAG);
  session.model.delete((_key, { isTagged }) => isTagged);
  return `${cache.self} deletes the tag`;
}

const EVENT: Readonly<Record<EventName, Event>> = { cut, restart, move, sleep, setBack, clear, deleteTag };

/** Lets one of the events of the world happen, if it can. Often a node reads everything just before and just after. */
export async function disturb(session: Session, draw: Draw, step: number): Promise<void> {
  const { world, cluster } = session;
  if (world.events.length === 0) return;
  const name = draw.pick("event", world.events);
  const reader = draw.uniform("reads") < 0.5 ? drawNode(session, draw.at("reader")).self : null;
  if (reader !== null) await getAll(session, cluster.cacheOf(reader));
  const happened = await EVENT[name](session, draw);
  if (happened === null) return;
  session.happened.add(name);
  session.trail.push(happened);
  if (reader === null || reader === session.cutOff || !cluster.members().includes(reader)) return;
  if (world.hasNear && name === "clear") {
    // Its reads may be stale for a moment, but its writes must not go to what was cleared.
    if (draw.uniform("writes") < 0.5)
      await setAll(session, cluster.cacheOf(reader), step, draw.pick("ttl", TTLS_MS));
    await session.clock.sleep(ms(STALE_MS + 1));
  }
  await getAll(session, cluster.cacheOf(reader));
}

/** A node of a cluster that is compared with a model misses what the others do. */
import { ms } from "@phyxius/clock";
import type { Draw } from "../../../engine/kernel/draw.ts";
import { deleteAll, getAll, setAll } from "./all-keys.ts";
import { disagreeing } from "./quiescence.ts";
import { awaitCopies } from "./operations.ts";
import { cutOff, hasPrimary, recover } from "./recovery.ts";
import { drawNode, eventually, reachable, type Session, sparesOf } from "./session.ts";
import { SILENCE_MS, STALE_MS, TIMING } from "./world.ts";

/** The others have forgotten a deletion by then, if they may. */
const FORGOTTEN_MS = 2 * TIMING.graceMs;

/** A member is cut off for the next steps, or is reachable again. */
export async function cut(session: Session, draw: Draw): Promise<string | null> {
  const { world, cluster, cutOff: before } = session;
  if (world.replication < 3) return null;
  await recover(session);
  if (before !== null) return `${before} is reachable again`;
  const node = draw.pick("node", cluster.members());
  await cutOff(session, node);
  return `${node} is cut off`;
}

/** Replaces or deletes all values. */
async function changeAll(session: Session, draw: Draw): Promise<void> {
  const cache = drawNode(session, draw.at("writer"));
  if (draw.uniform("deletes") < 0.7) await deleteAll(session, cache);
  else await setAll(session, cache, Infinity);
}

/** A node reads everything, is away while everything changes, and reads again when it has been back for a while. */
export async function absence(session: Session, draw: Draw): Promise<string | null> {
  const { world, cluster, clock } = session;
  await recover(session);
  // A node that is no member owns no key, so it has only near copies.
  const members = world.replication < 3 ? [] : cluster.members();
  const nodes = [...members, ...members.flatMap(() => sparesOf(session)), ...sparesOf(session)];
  if (nodes.length === 0) return null;
  const node = draw.pick("node", nodes);
  await setAll(session, drawNode(session, draw.at("first")), Infinity);
  if (world.hasNear) await clock.sleep(ms(STALE_MS + 1));
  await getAll(session, cluster.cacheOf(node));
  await cutOff(session, node);
  session.trail.push(`${node} is cut off`);
  await clock.sleep(ms(draw.pick("before", [0, 2 * SILENCE_MS, 2 * SILENCE_MS])));
  await changeAll(session, draw);
  await clock.sleep(ms(draw.pick("after", [0, 0, 2 * SILENCE_MS, FORGOTTEN_MS])));
  await recover(session);
  await clock.sleep(ms(STALE_MS + 1));
  await getAll(session, cluster.cacheOf(node));
  return `${node} is reachable again`;
}

/** A member answers and can keep nothing, for longer than the others must remember a deletion. */
export async function fullDisk(session: Session, draw: Draw): Promise<string | null> {
  const { world, cluster, clock, trail } = session;
  if (world.replication < 3 || hasPrimary(session)) return null;
  await recover(session);
  const cache = drawNode(session, draw);
  await setAll(session, cache, Infinity);
  await eventually(session, () => disagreeing(session));
  cluster.spoilDisk(cache.self, "disk-full");
  trail.push(`the disk of ${cache.self} is full`);
  await changeAll(session, draw);
  await clock.sleep(ms(FORGOTTEN_MS));
  await getAll(session, cache);
  cluster.spoilDisk(cache.self, null);
  await eventually(session, () => disagreeing(session));
  return `${cache.self} has room again`;
}

/** What one node sends to another arrives when all others have replaced it, or only when its writer sends it again. */
export async function lateWrites(session: Session, draw: Draw): Promise<string | null> {
  const { world, cluster, clock } = session;
  if (world.replication < 3 || hasPrimary(session)) return null;
  await recover(session);
  const [spare] = sparesOf(session);
  const isOutside = spare !== undefined && draw.uniform("outside") < 0.6;
  const writer = isOutside ? spare : draw.pick("writer", reachable(session));
  const replica = draw.pick(
    "owner",
    reachable(session).filter((node) => node !== writer),
  );
  // A message may take an eighth of the grace.
  const lateMs = world.room === "ample" ? TIMING.graceMs / 10 : TIMING.graceMs;
  const isLost = world.room === "ample" && draw.uniform("lost") < 0.7;
  const isMeant = (from: string, to: string): boolean => from === writer && to === replica;
  session.trail.push(`messages from ${writer} to ${replica} are ${isLost ? "lost" : "late"}`);
  cluster.linkDelays = (from, to, type) => {
    if (!isMeant(from, to) || (type !== "store" && type !== "policy")) return [0];
    return isLost ? [] : [lateMs];
  };
  await setAll(session, cluster.cacheOf(writer), Infinity);
  await awaitCopies(session);
  if (!isLost) cluster.linkDelays = null;
  await changeAll(session, draw.at("next"));
  await clock.sleep(ms(isLost ? FORGOTTEN_MS : lateMs));
  cluster.linkDelays = null;
  await clock.sleep(ms(2 * TIMING.repairMs));
  await getAll(session, cluster.cacheOf(replica));
  return `${replica} hears ${writer} again`;
}

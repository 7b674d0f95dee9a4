/** The faults and other events that the model test injects between client calls. */
import type { Draw } from "../../../engine/kernel/draw.ts";
import { absence, cut, fullDisk, lateWrites } from "./absences.ts";
import { getAll, listAll } from "./all-keys.ts";
import { backup } from "./backup.ts";
import { clear, loseClearing } from "./clearings.ts";
import { crampedRestart, forget, fullRestart, loseJournal, powerLoss, restart } from "./crashes.ts";
import { runOut } from "./deadlines.ts";
import { fill } from "./fill.ts";
import { halfWrites } from "./partial-writes.ts";
import { listAgain } from "./listings.ts";
import { loseOne } from "./lost-message.ts";
import { lose, move, newcomerForgets, rivals } from "./members.ts";
import { oneFull } from "./full-replica.ts";
import { outage } from "./outage.ts";
import { drawNode, type Session, TAGS } from "./session.ts";
import { twoForget } from "./majority-amnesia.ts";
import { type EventName, SLEEP_MS_MAX, hasTrait, STALE_MS } from "./world.ts";

/** Runs an event, and resolves with its description, or with null if it is not possible in the current state. */
type Event = (session: Session, draw: Draw) => Promise<string | null>;

/** Suspends all machines. Some monotonic clocks do not count suspended time, but relative TTLs require one that does. */
async function sleep(session: Session, draw: Draw): Promise<string> {
  const { world, cluster } = session;
  const sleptMs = draw.pick("for", [700, SLEEP_MS_MAX]);
  session.sleptMs += sleptMs;
  cluster.shift.wallMs += sleptMs;
  if (world.isRelative || draw.uniform("counted") < 0.5) cluster.shift.monoMs += sleptMs;
  return `all sleep for ${sleptMs} ms`;
}

/** The limit on all backward clock steps combined. Nodes keep expired records for this much extra time. */
const SET_BACK_MS_MAX = 2500;

async function setBack(session: Session, draw: Draw): Promise<string | null> {
  const { world, cluster, model, happened } = session;
  // Under the `quorum` policy, allow only one jump of the wall clock. A node that does not read its clock between two jumps would
  // see only their sum.
  const isUncounted = cluster.shift.wallMs !== cluster.shift.monoMs;
  if (world.policy === "quorum" && (isUncounted || happened.has("setBack"))) return null;
  const byMs = draw.pick("by", [100, 1200, 1200, SET_BACK_MS_MAX]);
  if (session.setBackMs + byMs > SET_BACK_MS_MAX) return null;
  session.setBackMs += byMs;
  cluster.shift.wallMs -= byMs;
  if (!world.isRelative) model.delay(byMs);
  return `all wall clocks are set back by ${byMs} ms`;
}

async function deleteTag(session: Session, draw: Draw): Promise<string> {
  const cache = drawNode(session, draw);
  const tag = draw.pick("tag", TAGS);
  await cache.deleteTag(tag);
  session.model.delete((_key, { tags }) => tags.includes(tag));
  return `${cache.self} deletes the tag ${tag}`;
}

const EVENT: Readonly<Record<EventName, Event>> = {
  cut,
  restart,
  move,
  sleep,
  setBack,
  clear,
  deleteTag,
  powerLoss,
  loseJournal,
  lose,
  forget,
  outage,
  fill,
  absence,
  lateWrites,
  fullDisk,
  halfWrites,
  fullRestart,
  listAgain,
  rivals,
  twoForget,
  backup,
  newcomerForgets,
  loseOne,
  runOut,
  oneFull,
  loseClearing,
  crampedRestart,
};

/** Runs a random one of the events that this test has enabled. Resolves with its name, or with null if none is possible. */
async function happen(session: Session, draw: Draw): Promise<EventName | null> {
  for (const name of draw.shuffle("events", session.world.events)) {
    const happened = await EVENT[name](session, draw);
    if (happened === null) continue;
    session.happened.add(name);
    session.trail.push(happened);
    return name;
  }
  return null;
}

/** Runs a random event. Half of the time, one node reads all keys just before and just after it. */
export async function disturb(session: Session, draw: Draw): Promise<void> {
  const { world, cluster } = session;
  const reader = draw.uniform("reads") < 0.5 ? drawNode(session, draw.at("reader")).self : null;
  if (reader !== null) await getAll(session, cluster.cacheOf(reader));
  const name = await happen(session, draw);
  if (name === null || reader === null || reader === session.cutOff || !cluster.members().includes(reader))
    return;
  if (world.hasNear && hasTrait(name, "writes")) await session.pass(STALE_MS + 1);
  await getAll(session, cluster.cacheOf(reader));
  if (draw.uniform("lists") < 0.5) await listAll(session, draw.at("list"));
}

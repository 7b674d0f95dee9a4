/** Several clients of a cluster that is compared with a model meet at one key, which no other step uses. */
import { IndeterminateError, type KeyedOperations } from "../../../../src/index.ts";
import type { Draw } from "../../../kernel/draw.ts";
import { endOf, failKnown, must } from "../errand.ts";
import { disagreeing, unhealthy } from "./at-rest.ts";
import { awaitCopies } from "./operations.ts";
import { hasPrimary, recover } from "./recovery.ts";
import { drawNode, eventually, newName, partOf, reachable, type Session } from "./session.ts";

/** Longer than these steps take. */
const KEPT_MS = 3000;
/** Their sums are exact. */
const STEPS = [1, -3, 0.5, -0.25, 1e12];

/** Whatever has happened since its last holder, a lock is free, keeps others out, and has a higher token. */
export async function passLock(session: Session, draw: Draw): Promise<void> {
  if (session.world.policy !== "paxos") return;
  const [holder, other] = [drawNode(session, draw), drawNode(session, draw.at("other"))];
  session.trail.push(`lock at ${holder.self}`);
  const lock = await holder.lock("lock");
  const { token = 0 } = lock ?? {};
  must(token > session.lastToken, `a lock had the token ${session.lastToken}, and then ${lock?.token}`);
  session.lastToken = token;
  must((await other.lock("lock")) === undefined, `${other.self} got the lock that ${holder.self} held`);
  await lock?.release();
}

/** Many calls go through one node at once. All must succeed, one compare-and-set wins, and the node counts each call. */
export async function crowd(session: Session, draw: Draw): Promise<void> {
  const { policy } = session.world;
  const cache = drawNode(session, draw);
  const [part, key] = [partOf(session, cache), newName(session, "crowd")];
  const callers = Array.from({ length: draw.int("callers", 2, 6) }, (_, place) => place);
  session.trail.push(`${callers.length} callers of "${key}" at ${cache.self}`);
  const before = cache.getStats();
  const swaps = policy === "paxos" || hasPrimary(session) ? callers : [];
  const swapped = await Promise.all(swaps.map((value) => part.compareAndSet(key, null, value, KEPT_MS)));
  const winners = swapped.filter(({ isSet }) => isSet).length;
  must(winners === Math.min(1, swaps.length), `${winners} of ${swaps.length} set a key that had no value`);
  await part.set(key, "first", KEPT_MS);
  const calls = callers.map(async (place) => {
    if (draw.at(place).uniform("touches") < 0.5) await part.set(key, place, KEPT_MS);
    else must(await part.touch(key, KEPT_MS), `a touch did not find "${key}"`);
  });
  await Promise.all(calls);
  await part.delete(key);
  const steps = policy === "paxos" ? callers.map((place) => draw.at(place).pick("by", STEPS)) : [];
  await Promise.all(steps.map((by) => part.increment(key, by, KEPT_MS)));
  const [{ value: sum = 0 }, expected] = [
    await part.read<number>(key),
    steps.reduce((all, by) => all + by, 0),
  ];
  must(sum === expected, `increments by ${steps.join(", ")} came to ${sum}`);
  await part.delete(key);
  const { writes, conflicts = 0 } = cache.getStats();
  const counted = `${writes - before.writes} writes and ${conflicts - (before.conflicts ?? 0)} conflicts`;
  const made = `${winners + callers.length + steps.length + 3} writes and ${swaps.length - winners} conflicts`;
  must(counted === made, `${cache.self} counted ${counted}, and had made ${made}`);
}

/** However a client asks how long a loaded value has left, the time in which it will be stale does not count. */
export async function timeLeft(session: Session, draw: Draw): Promise<void> {
  // A load is not stored while owners are taken for gone.
  if (unhealthy(session) !== null) return;
  const cache = drawNode(session, draw);
  const [part, key] = [partOf(session, cache), newName(session, "stale")];
  session.trail.push(`load "${key}" at ${cache.self}`);
  await part.getOrLoad(key, () => "loaded", { ttlMs: KEPT_MS, staleMs: 2 * KEPT_MS });
  const timesMs = [await part.remainingMs(key), (await part.read(key)).remainingMs];
  if (session.world.policy === "paxos") {
    timesMs.push(await part.updateEntry(key, (entry) => ({ result: entry?.remainingMs })));
    await part.update(key, () => "updated");
    timesMs.push(await part.remainingMs(key));
  }
  const isRight = timesMs.every((leftMs = 0) => leftMs > 0 && leftMs <= KEPT_MS);
  must(isRight, `"${key}" was loaded for ${KEPT_MS} ms, and had ${timesMs.join(", ")} ms left`);
  await part.delete(key);
}

/** Each says whether the key has a value. */
const LOOKS: Readonly<Record<string, (part: KeyedOperations, key: string) => Promise<boolean>>> = {
  read: async (part, key) => (await part.read(key)).value !== undefined,
  remainingMs: async (part, key) => (await part.remainingMs(key)) !== undefined,
  touch: (part, key) => part.touch(key, KEPT_MS),
};
const LOOKERS = 3;
const HALF_WRITES = 4;
const HALF_MS = 25;

/** A write reaches some owners, and may fail. Resolves with its error, or null. */
async function writeHalf(session: Session, draw: Draw, key: string, isDeleted: boolean): Promise<unknown> {
  const { world, cluster, trail } = session;
  const writer = drawNode(session, draw);
  const part = partOf(session, writer);
  if (isDeleted) await partOf(session, drawNode(session, draw.at("first"))).set(key, "old", KEPT_MS);
  await awaitCopies(session);
  // Under `paxos`, questions look like writes from outside.
  let left = draw.int("messages", 0, world.policy === "paxos" ? 2 * world.replication : 1);
  cluster.weather = (from, _to, type) => {
    const isWrite = from === writer.self && (type === "store" || type === "policy");
    return isWrite && left-- <= 0 ? [] : [0];
  };
  const limit = { deadlineMs: HALF_MS };
  const { error } = await endOf(isDeleted ? part.delete(key, limit) : part.set(key, "new", KEPT_MS, limit));
  if (error !== null) failKnown(error);
  trail.push(
    `${isDeleted ? "delete" : "set"} "${key}" at ${writer.self} ${error === null ? "succeeds" : "fails"}`,
  );
  return error;
}

/** Clients look at the key, each without one node. Once one has seen the write, all that follow must. */
async function lookAtHalf(session: Session, draw: Draw): Promise<void> {
  const { cluster, trail } = session;
  const [key, isDeleted] = [newName(session, "half"), draw.uniform("deletes") < 0.6];
  const error = await writeHalf(session, draw, key, isDeleted);

  async function sees(without: string, own: Draw, name: string): Promise<boolean> {
    const others = reachable(session).filter((node) => node !== without);
    const cache = cluster.cacheOf(own.pick("node", others));
    cluster.weather = (from, to) => (from === without || to === without ? [] : [0]);
    trail.push(`${name} at ${cache.self} without ${without}`);
    return (await LOOKS[name]?.(partOf(session, cache), key)) !== isDeleted;
  }

  let isSeen = error === null;
  for (let place = 0; place < LOOKERS && !isSeen; place++) {
    const own = draw.at(place);
    isSeen = await sees(own.pick("without", reachable(session)), own, own.pick("look", Object.keys(LOOKS)));
    must(!isSeen || error instanceof IndeterminateError, `a write of "${key}" failed, and happened`);
  }
  for (const without of isSeen ? draw.shuffle("order", reachable(session)) : []) {
    must(
      await sees(without, draw.at(without), "read"),
      `a write of "${key}" had happened, and then it had not`,
    );
  }
  cluster.weather = null;
}

/** Writes reach only some owners of their keys. */
export async function halfWrites(session: Session, draw: Draw): Promise<string | null> {
  const { world } = session;
  if (world.replication < 3 || !["abd", "paxos"].includes(world.policy)) return null;
  await recover(session);
  // Where room is tight, what has not ended yet must leave some.
  for (let count = world.room === "tight" ? 1 : HALF_WRITES; count > 0; count--)
    await lookAtHalf(session, draw.at(count));
  await eventually(session, () => disagreeing(session));
  return "all hear each other again";
}

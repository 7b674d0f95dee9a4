/**
 * Room is short, so nodes forget deletions early. They must remember one while a slow load of its key is under way, whichever
 * other loads begin and end meanwhile. When all loads are over, they must forget it soon.
 */
import { type Clock, createControlledClock, ms } from "@phyxius/clock";
import type { Cache, KeyedOperations, LoadOptions } from "../../../../src/index.ts";
import type { Pick } from "../drawn-messages.ts";
import { endOf, ERRANDS } from "../errand.ts";
import { type OwnCluster, withOwnCluster } from "../own-cluster.ts";
import { load } from "../ways-to-load.ts";
import { POLICIES, START_MS } from "./timed-cluster.ts";

const KEY = "slow";
const LIFE_MS = 60_000;
const STEP_MS = 10;
/** So many turns of the promise queue make one step of the clock. */
const TURNS = 60;
const ROUND_MS = 40;
/** In this time, nodes forget what nothing holds back. */
const FORGET_MS = 6 * ROUND_MS;
const PATIENCE_MS = 5000;
const OTHERS_MAX = 4;
const BALLAST = 6;
const BALLAST_LENGTH = 100;
/** With the ballast, each of them leaves less than half of the room, and enough for all loads. */
const ROOMS = [
  { limits: { recordsMax: 2 * BALLAST } },
  { limits: { bytesMax: 1.5 * BALLAST * BALLAST_LENGTH } },
  { limits: { recordsMax: BALLAST, stubsMax: 1 }, eviction: "lru" },
] as const;

/** Returns what is wrong, or null. It has a clock of its own, and so takes none of its caller's time. */
export async function checkSlowLoads(pick: Pick): Promise<string | null> {
  const clock = createControlledClock({ initialTime: START_MS });
  const policy = POLICIES[pick(POLICIES.length)];
  const room = ROOMS[pick(ROOMS.length)] as (typeof ROOMS)[number];
  const options = { policy, ...room, timing: { expiryMs: ROUND_MS, retryMs: 2 * STEP_MS } };
  const run = { isOver: false };
  const ending = withOwnCluster({ clock, id: `loads ${pick(1000)}` }, options, ({ caches }) =>
    deleteWhileLoading(pick, clock, caches, "eviction" in room),
  )
    .catch(String)
    .finally(() => (run.isOver = true));
  for (let turn = 1; !run.isOver; turn++) {
    await Promise.resolve();
    if (turn % TURNS === 0) clock.advanceBy(STEP_MS);
  }
  const problem = await ending;
  return problem ? `with ${policy} and ${JSON.stringify(room)}, ${problem}` : null;
}

async function deleteWhileLoading(
  pick: Pick,
  clock: Clock,
  caches: OwnCluster["caches"],
  evicts: boolean,
): Promise<string | null> {
  const isNamed = pick(3) === 0;
  const partOf = (cache: Cache): KeyedOperations => (isNamed ? cache.namespace(ERRANDS) : cache);
  const any = (): KeyedOperations => partOf(caches[pick(caches.length)] as Cache);
  const [loading, deleting] = [any(), any()];
  const sleep = (durationMs: number): Promise<void> => clock.sleep(ms(durationMs));
  for (let place = 0; place < BALLAST; place++) {
    await caches[0].set(`ballast ${place}`, "b".repeat(BALLAST_LENGTH), LIFE_MS);
  }

  /** It begins before the slow one, or after it, and ends in one of three ways. */
  async function loadOther(place: number): Promise<void> {
    const [way, end, afterMs, forMs] = [pick(6), pick(3), pick(2) * pick(FORGET_MS), pick(FORGET_MS / 2)];
    const loader = async (): Promise<number | undefined> => {
      await sleep(forMs);
      if (end === 0) throw new Error("the source has failed");
      return end === 1 ? undefined : place;
    };
    await sleep(afterMs);
    await endOf(load(way, loading, `other ${place}`, loader, { ttlMs: evicts ? 0 : LIFE_MS }));
  }
  const others = Array.from({ length: pick(OTHERS_MAX + 1) }, (_, place) => loadOther(place));
  await sleep(pick(2 * ROUND_MS));

  const source = { calls: 0, give: (): void => {} };
  const given = new Promise<string>((resolve) => (source.give = () => resolve("outdated")));
  // Its caller may give up, and the load goes on.
  const ways: readonly LoadOptions[] = [{}, { deadlineMs: 3 * ROUND_MS }, { waitForOthersMs: ROUND_MS }];
  const options = { ttlMs: LIFE_MS, ...ways[pick(ways.length)] };
  const asking = endOf(load(pick(6), loading, KEY, () => (source.calls++, given), options));
  if (!(await comesTrue(clock, () => source.calls > 0))) return "nobody called the loader of a missing key";
  await deleting.delete(KEY);
  await Promise.all(others);
  await sleep(FORGET_MS);
  source.give();
  await Promise.all([asking, sleep(ROUND_MS)]);
  for (const cache of caches) {
    if ((await partOf(cache).get(KEY)) === undefined) continue;
    return `a key was deleted during its load and ${others.length} others, and ${cache.self} found it afterwards`;
  }

  const remembers = (cache: Cache): boolean =>
    [...cache.getStateSnapshot().records.keys()].some((key) => key.endsWith(KEY));
  const isForgotten = await comesTrue(clock, () => !caches.some(remembers));
  return isForgotten ? null : `all loads were over, and a deleted key took room for ${PATIENCE_MS} ms more`;
}

async function comesTrue(clock: Clock, isTrue: () => boolean): Promise<boolean> {
  for (let waitedMs = 0; waitedMs < PATIENCE_MS && !isTrue(); waitedMs += STEP_MS) {
    await clock.sleep(ms(STEP_MS));
  }
  return isTrue();
}

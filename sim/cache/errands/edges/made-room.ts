/**
 * When room is short, deleted and expired keys make room within seconds: also on slow machines, after an owner has refused
 * records, and while nodes always have work under way.
 */
import { createDueRecords } from "../../../../src/background/due-records.ts";
import { createShortSteps } from "../../../../src/background/short-steps.ts";
import { NO_HOOKS } from "../../../../src/hooks.ts";
import type { PolicyKit } from "../../../../src/policies/policy.ts";
import type { Pick } from "../drawn-messages.ts";
import { endOf, must } from "../errand.ts";
import { hearsLate } from "../slow-nodes.ts";
import { hasRecord } from "./node-states.ts";
import { inTimedCluster, oneOf, POLICIES, type TimedCluster, type TimedOptions } from "./timed-cluster.ts";
import { withKits } from "./with-kits.ts";

const LIFE_MS = 600_000;
const SOON_MS = 4000;
/** Nothing else takes the time of the check. */
const RARELY = { healthMs: 60_000, statisticsMs: 60_000 };
/** The docs say about 2 ms. */
const STEP_MS_MAX = 4;

const keysOf = (count: number): string[] => Array.from({ length: count }, (_, number) => `key ${number}`);

async function mustForget(
  { caches, until }: TimedCluster,
  keys: readonly string[],
  story: string,
): Promise<void> {
  const left = (): string[] => keys.filter((key) => caches.some((cache) => hasRecord(cache, key)));
  await until(SOON_MS, () => left().length === 0);
  must(left().length === 0, `${story}, and ${left().length} ended keys took room for ${SOON_MS} ms`);
}

/** Rounds through the records take several steps. Returns what is wrong, or null. */
export function checkSlowRounds(pick: Pick): Promise<string | null> {
  const keys = keysOf(100 + pick(30));
  const members = oneOf(pick, [["a"], ["a"], ["a", "b"]]);
  const timing = { ...RARELY, repairMs: 60_000, expiryMs: 300 };
  const options = { policy: "quorum", members, timing, limits: { recordsMax: keys.length } };
  return inTimedCluster(pick, options, async (cluster) => {
    const [cache] = cluster.caches;
    for (const key of keys) await cache.set(key, 1, LIFE_MS);
    cluster.slowDown(() => pick(800) / 1000);
    await cluster.pass(pick(2000));
    const ended = keys.filter(() => pick(8) === 0);
    for (const key of ended) await cache.delete(key);
    await mustForget(cluster, ended, "machines were slow");
  });
}

/** Few of many records are due. No step looks through all the others. Returns what is wrong, or null. */
export function checkLongSearches(pick: Pick): Promise<string | null> {
  const keys = keysOf(200);
  const hooks = { ...NO_HOOKS, sizes: { recordsPerLook: 1 } };
  const timing = { ...RARELY, repairMs: 60_000, expiryMs: 300 };
  const options = {
    policy: "quorum",
    members: ["a", "b"],
    hooks,
    timing,
    limits: { recordsMax: keys.length },
  };
  return inTimedCluster(pick, options, async (cluster) => {
    const [cache] = cluster.caches;
    await cache.setMany(
      keys.map((key) => [key, 1]),
      LIFE_MS,
    );
    const ended = [oneOf(pick, keys), oneOf(pick, keys)];
    for (const key of ended) await cache.delete(key);
    cluster.slowDown(() => 0.1);
    await cluster.until(SOON_MS, () => !ended.some((key) => hasRecord(cache, key)));
    const longestMs = cluster.longestTurnMs();
    must(longestMs <= 2 * STEP_MS_MAX, `two nodes looked for ended keys, and one turn took ${longestMs} ms`);
  });
}

/** Each record takes time. A round finds all that are due, in short steps, and the rests between rounds stay short. */
export function checkShortSteps(pick: Pick): Promise<string | null> {
  const [policy, kits] = withKits("quorum");
  const keys = keysOf(130 + pick(40));
  const recordMs = (4 + pick(2)) / 100;
  return inTimedCluster(pick, { policy, members: ["a"] }, async ({ caches: [cache], clock, shift }) => {
    for (const key of keys) await cache.set(key, 1, LIFE_MS);
    function spend(durationMs: number): true {
      shift.monoMs += durationMs;
      shift.wallMs += durationMs;
      return true;
    }
    const steps = createShortSteps(clock, LIFE_MS);
    const due = createDueRecords(kits.find(({ self }) => self === "a") as PolicyKit, steps, () =>
      spend(recordMs),
    );
    for (let round = 1; round <= 30; round++) {
      for (due.begin(); due.isUnderWay();) {
        const sinceMs = shift.monoMs;
        steps.begin();
        due.goOn();
        steps.end();
        must(shift.monoMs - sinceMs <= STEP_MS_MAX, `a step took ${shift.monoMs - sinceMs} ms`);
      }
      must(
        due.found.length === keys.length,
        `round ${round} found ${due.found.length} of ${keys.length} records`,
      );
      due.giveUp();
      spend(SOON_MS / 4);
    }
    steps.begin();
    spend(SOON_MS);
    steps.end();
    steps.rest();
    spend(SOON_MS);
    must(steps.mayBegin(), "a process stood still in a step, and rested for longer than that");
  });
}

/** One owner has less room than the others, and refuses what they hand over. Returns what is wrong, or null. */
export function checkRefusedRecords(pick: Pick): Promise<string | null> {
  const keys = keysOf(10);
  const options = {
    policy: oneOf(pick, [...POLICIES, "quorum", "quorum"]),
    limits: { recordsMax: keys.length },
    limitsOf: { c: { recordsMax: 2 + pick(3) } },
    timing: { expiryMs: 200, repairMs: 300, deadlineMs: 200 },
  };
  return inTimedCluster(pick, options, async (cluster) => {
    const { caches, network, pass } = cluster;
    const [writer, , small] = caches;
    const cutAt = 2 + pick(keys.length);
    for (const [place, key] of keys.entries()) {
      if (place === cutAt) network.cut(["c"], ["a", "b"]);
      await endOf(writer.set(key, 1, LIFE_MS));
    }
    await pass(pick(400));
    network.heal();
    await pass(pick(1000));
    // The small one has no room for the deletion of the last key.
    const [held, last] = [keys.find((key) => hasRecord(small, key)), keys.at(-1) as string];
    if (held === undefined || keys.filter((key) => hasRecord(writer, key)).length <= keys.length / 2 + 1)
      return;
    if (pick(2) === 0) await endOf(writer.delete(last));
    if ((await endOf(writer.delete(held))).error !== null) return;
    await mustForget(cluster, [held], "an owner had refused records");
  });
}

/** What a node has under way: its first request and its last. */
interface Work {
  readonly kit: PolicyKit;
  readonly first: number;
  last: number | null;
}

/**
 * Nodes always have work under way. Nobody ignores a request of work that is not over. When a deletion is forgotten, everybody
 * ignores all requests of work that began before it. Returns what is wrong, or null.
 */
export function checkBusyBarriers(pick: Pick): Promise<string | null> {
  const [policy, kits] = withKits(oneOf(pick, POLICIES));
  const keys = keysOf(4);
  const options: TimedOptions = {
    policy,
    nodes: ["a", "b", "c", "d"].slice(0, 3 + pick(2)),
    members: ["a", "b", "c"],
    limits: { recordsMax: keys.length },
    timing: { ...RARELY, expiryMs: 60, retryMs: 20, retryMsMax: 40 },
    connect: (transport, clock) => (pick(3) === 0 ? hearsLate(transport, clock, pick(15)) : transport),
  };
  const heeding = ({ kit }: Work, request: number): boolean[] =>
    kits
      .filter(({ self }) => self !== kit.self && self !== "d")
      .map(({ rpc }) => request > (rpc.ignoredOf(kit.self)?.request ?? 0));
  return inTimedCluster(pick, options, async ({ caches, clock, pass }) => {
    const works: Work[] = [];
    function begin(kit: PolicyKit): void {
      const end = kit.underWay.begin(clock.now().monoMs);
      const work: Work = { kit, first: kit.rpc.nextRequest(), last: null };
      works.push(work);
      void pass(20 + pick(200)).then(() => ((work.last = kit.rpc.nextRequest()), end()));
    }
    for (const key of keys) await oneOf(pick, caches).set(key, 1, LIFE_MS);
    kits.forEach(begin);
    const [earlier, key, busy] = [[...works], oneOf(pick, keys), oneOf(pick, kits)];
    await oneOf(pick, caches).delete(key);
    await pass(20);
    for (let waitedMs = 0; caches.slice(0, 3).every((cache) => hasRecord(cache, key)); waitedMs += 20) {
      must(waitedMs < SOON_MS, `nodes were busy, and a deleted key took room for ${SOON_MS} ms`);
      begin(pick(4) === 0 ? oneOf(pick, kits) : busy);
      await pass(20);
      const ignored = works.find((work) => work.last === null && heeding(work, work.first).includes(false));
      must(ignored === undefined, `a node ignored a request that ${ignored?.kit.self} still waited for`);
    }
    const late = earlier.find((work) => work.last === null || heeding(work, work.last).includes(true));
    must(
      late === undefined,
      `a deletion was forgotten while an older request of ${late?.kit.self} could take effect`,
    );
  });
}

/** Which near copies a node keeps when it has too many, and for how long it serves one when it hears only some of the replicas. */
import type { Cache } from "../../../../src/index.ts";
import type { Policy } from "../../../../src/policies/policy.ts";
import type { PolicyKit } from "../../../../src/replication/policy-kit.ts";
import { endOf, must } from "../../workload/api/api-call.ts";
import { hearsLate } from "../harness/skew.ts";
import { Gate } from "../harness/held-frames.ts";
import { keysOf, TTL_MS } from "../harness/settings.ts";
import { inTimedCluster, POLICIES, type TimedOptions } from "../harness/timed-cluster.ts";
import { withKits } from "../harness/with-kits.ts";
import { oneOf, shuffled, type RandomInt } from "../harness/random.ts";

const NODES = ["a", "b", "c", "d", "e"];
const USES = 50;

const hasCopy = (cache: Cache, key: string): boolean => cache.peek(key)?.staleMsMax !== undefined;

/** A node drops the copy that it has used least recently, and only when it has too many. Returns what is wrong, or null. */
export function checkDroppedCopies(pick: RandomInt): Promise<string | null> {
  const recordsMax = oneOf(pick, [1, 2, 2, 3, 3, 4]);
  const keys = Array.from({ length: recordsMax + 1 + pick(2) }, (_, number) => `key ${number}`);
  const options = {
    policy: oneOf(pick, POLICIES),
    replication: 2 + pick(2),
    nearCopies: { recordsMax, staleMsMax: 300 },
  };
  return inTimedCluster(pick, options, async ({ caches, pass }) => {
    const [reader] = caches;
    for (const key of keys) await oneOf(pick, caches).set(key, pick(2) === 0 ? key : [key], TTL_MS);
    /** The latest use comes last. */
    let kept: string[] = [];
    for (let use = 0; use < USES; use++) {
      const [key, way] = [oneOf(pick, keys), pick(12)];
      const [wasKept, others] = [kept.includes(key), kept.filter((other) => other !== key)];
      const story = `a node should have near copies of [${kept.join()}]`;
      if (way === 0) await oneOf(pick, caches).set(key, use, TTL_MS);
      else if (way > 4) await reader.get(key);
      else must(hasCopy(reader, key) === wasKept, `${story}, and was wrong about ${key}`);
      kept = way > 4 || (way > 0 && wasKept) ? [...others, key].slice(-recordsMax) : others;
      await pass(1 + pick(20));
      const copies = reader.getStats().near?.copies;
      must(copies === kept.length, `${story}, and had ${copies} after it used ${key}`);
    }
  });
}

/** A node has few or many copies, and misses an invalidation. The next one shows the gap. Returns what is wrong, or null. */
export function checkMissedInvalidation(pick: RandomInt): Promise<string | null> {
  const gate = new Gate();
  const options = {
    policy: oneOf(pick, POLICIES),
    nodes: NODES.slice(0, 4),
    members: NODES.slice(1, 4),
    nearCopies: { staleMsMax: 3000 },
    connect: gate.connect,
  };
  return inTimedCluster(pick, options, async ({ caches: [reader, writer], pass }) => {
    const keys = keysOf(oneOf(pick, [2, 20, 70]));
    const [missed = "", reported = ""] = shuffled(pick, keys);
    await Promise.all(keys.map((key) => writer.set(key, "old", TTL_MS)));
    for (const key of keys) await reader.get(key);
    await pass(1);
    must(hasCopy(reader, missed), "a node read a value, and kept no near copy of it");
    gate.rule = (_from, _to, { type }) => type === "invalidate";
    await writer.set(missed, "new", TTL_MS);
    await pass(1);
    gate.rule = null;
    await writer.set(reported, "new", TTL_MS);
    await pass(1);
    must(
      reader.peek(missed)?.value !== "old",
      `a node with ${keys.length} near copies saw a gap in the invalidations, and served a replaced value`,
    );
  });
}

/** Returns the options, and how many replicas must back a copy according to the docs. */
function drawBacking(
  pick: RandomInt,
  policy: Policy,
  staleMsMax: number,
  lateMs: number,
): [TimedOptions, number] {
  const nodes = NODES.slice(0, 3 + pick(3));
  const replication = nodes.length - pick(2);
  const usual = policy.name === "async-primary" ? 1 : Math.floor(replication / 2) + 1;
  const write = policy.name === "quorum" ? oneOf(pick, [1, replication, 1 + pick(replication)]) : usual;
  const options: TimedOptions = {
    nodes,
    policy,
    replication,
    policyOptions: policy.name === "quorum" ? { write, read: 1 + pick(replication) } : undefined,
    nearCopies: { staleMsMax },
    connect: (transport, clock) => (transport.self === "a" ? hearsLate(transport, clock, lateMs) : transport),
  };
  return [options, replication - write + 1];
}

/**
 * The network splits. With enough replicas on its side a reader keeps its copy. With one less, the others can replace the value,
 * and the copy must end in time, also if the network heals. Returns what is wrong, or null.
 */
export function checkSplitReplicas(pick: RandomInt): Promise<string | null> {
  const staleMsMax = 90 + pick(200);
  const lateMs = pick(staleMsMax >> 2);
  const [policy, kits] = withKits(pick(2) === 0 ? "quorum" : oneOf(pick, POLICIES));
  const [options, needed] = drawBacking(pick, policy, staleMsMax, lateMs);
  const key = `key ${pick(1000)}`;
  return inTimedCluster(pick, options, async ({ caches, network, pass }) => {
    const [reader] = caches;
    await reader.set(key, "old", TTL_MS);
    await pass(lateMs + 1);
    await reader.get(key);
    await pass(lateMs + 1 + pick(staleMsMax));
    must(hasCopy(reader, key), "a node read a value, and kept no near copy of it");

    const replicas = (kits[0] as PolicyKit).placement.ownersOf(key);
    const others = replicas.filter((replica) => replica !== reader.self);
    // The first replica is the last to join the reader, since it may be the only one that writes.
    const away = others.slice(0, replicas.length - needed + pick(2));
    const heard = replicas.length - away.length;
    network.cut(
      away,
      caches.map(({ self }) => self).filter((node) => !away.includes(node)),
    );
    const story = `a node heard ${heard} of ${replicas.length} owners`;
    const writer = caches.find(({ self }) => self === away[0]);
    if (heard >= needed || writer === undefined) {
      await pass(2 * staleMsMax);
      return must(hasCopy(reader, key), `${story}, and gave up its near copy`);
    }
    if ((await endOf(writer.set(key, "new", TTL_MS))).error !== null) return;
    if (pick(3) === 0) network.heal();
    // A read in between must not make the copy last longer.
    const readMs = pick(staleMsMax);
    await pass(readMs);
    reader.peek(key);
    await pass(staleMsMax - readMs + 1);
    must(reader.peek(key)?.value !== "old", `${story}, and served a replaced value for too long`);
  });
}

/**
 * Calls on one key queue at their node while some time out and faults occur. They must be linearizable, a
 * definitely failed write must never be visible, and a call with a long deadline must not starve.
 */
import { type Cache, IndeterminateError, StoreFullError, UnavailableError } from "../../../src/index.ts";
import { must } from "../../../sim/cache/workload/api/api-call.ts";
import { KEY, TTL_MS, NO_REPAIR, PATIENT } from "../harness/settings.ts";
import { inTimedCluster, type TimedCluster } from "../harness/timed-cluster.ts";
import { oneOf, type RandomInt } from "../harness/random.ts";
import { mustBe } from "../harness/checks.ts";
import { Crowd, type KindName } from "./concurrent-calls.ts";

const TIMING = { ...NO_REPAIR, retryMs: 15, retryMsMax: 30 };
/** The calls start within this window, which is a few round trips long. */
const SPAN_MS = 12;
const CALLS = 9;
const ROUNDS = 4;
const KEY_BYTES = "key 0".length;
/**
 * Added to make a value too large to store. All other inputs have three digits, and their sums have at most
 * four.
 */
const LARGE = 100_000;
const MIXES: readonly (readonly KindName[])[] = [
  ["set", "set", "set", "delete", "get"],
  ["get", "get", "get", "set", "increment"],
  ["increment", "increment", "take", "touch", "delete", "set", "get"],
];

/**
 * Runs concurrent calls. Only timeouts and oversized values may fail, but writes batched with those may end
 * indeterminately. A busy key may also reject a call that has waited for more than half of its deadline.
 */
async function gather(
  { pick, caches, clock, pass }: TimedCluster,
  crowd: Crowd,
  usual: Cache,
  mayBeLarge: boolean,
): Promise<void> {
  const mix = oneOf(pick, MIXES);
  const calls = Array.from({ length: CALLS }, async (_, place) => {
    const [cache, kind] = [pick(4) === 0 ? oneOf(pick, caches) : usual, oneOf(pick, mix)];
    const input = 100 + (1 << place) + (mayBeLarge && kind === "set" && pick(3) === 0 ? LARGE : 0);
    const deadlineMs = pick(3) === 0 ? 1 + pick(2 * SPAN_MS) : PATIENT.deadlineMs;
    await pass(pick(2) * pick(SPAN_MS));
    const startMs = clock.now().monoMs;
    const error = await crowd.call(cache, kind, input, { deadlineMs });
    const tookMs = clock.now().monoMs - startMs;
    const isJoined = error instanceof IndeterminateError && (kind === "set" || kind === "delete");
    const lacksCapacity =
      mayBeLarge &&
      (error instanceof StoreFullError ? kind !== "delete" : error instanceof IndeterminateError);
    const isShed =
      error instanceof UnavailableError &&
      error.message.includes("too many calls") &&
      2 * tookMs > deadlineMs;
    const isRight = error === null || tookMs === deadlineMs || isJoined || lacksCapacity || isShed;
    must(
      isRight && tookMs <= Math.min(deadlineMs, PATIENT.deadlineMs / 2),
      `a ${kind} with ${deadlineMs} ms in a crowd ended after ${tookMs} ms with ${String(error)}`,
    );
  });
  await Promise.all(calls);
}

/** For a while, drops the node's outgoing messages, its incoming messages, random messages, or none. */
async function loseMessages({ pick, links, pass }: TimedCluster, { self }: Cache): Promise<void> {
  const usual = links.delayOf;
  const isLost = oneOf<(from: string, to: string) => boolean>(pick, [
    (from) => from === self,
    (_from, to) => to === self,
    () => pick(3) === 0,
    () => false,
  ]);
  await pass(pick(SPAN_MS));
  links.delayOf = (from, to) => (isLost(from, to) ? Infinity : usual(from, to));
  await pass(1 + pick(3 * SPAN_MS));
  links.delayOf = usual;
}

async function finish({ pick, caches, pass }: TimedCluster, crowd: Crowd): Promise<void> {
  await pass(2 * TIMING.retryMsMax);
  await crowd.call(oneOf(pick, caches), "get", 0, PATIENT);
  crowd.requireOrder();
}

/**
 * Checks concurrent Paxos operations on one key while messages are lost. The nodes may also be full or have
 * write-ahead logs.
 */
export function checkContendedKeys(pick: RandomInt): Promise<string | null> {
  const isFull = pick(3) === 0;
  const limits = isFull ? { bytesMax: KEY_BYTES + 3 } : {};
  const syncMs = oneOf(pick, [undefined, undefined, 2]);
  const options = { policy: "paxos", limits, syncMs, timing: TIMING, delayMs: () => 1 + pick(3) };
  return inTimedCluster(pick, options, async (cluster) => {
    for (let round = 0; round < ROUNDS; round++) {
      const [key, cache] = [`key ${round}`, oneOf(pick, cluster.caches)];
      const crowd = new Crowd(key);
      await crowd.call(cache, "set", 100, PATIENT);
      await Promise.all([gather(cluster, crowd, cache, isFull), loseMessages(cluster, cache)]);
      await finish(cluster, crowd);
      if (isFull) await cache.delete(key, PATIENT);
    }
  });
}

/**
 * Checks concurrent calls while the cluster's only member, which uses the single-node fast path, hands its
 * keys over to another node.
 */
export function checkContendedHandover(pick: RandomInt): Promise<string | null> {
  const options = { policy: "paxos", members: ["a"], timing: TIMING, delayMs: () => 1 + pick(3) };
  return inTimedCluster(pick, options, async (cluster) => {
    for (let round = 0; round < ROUNDS / 2; round++) {
      const [member, next] = [cluster.caches[round] as Cache, cluster.caches[round + 1] as Cache];
      const [crowd, cache] = [new Crowd(`key ${round}`), oneOf(pick, [member, member, next])];
      await crowd.call(cache, "set", 100, PATIENT);
      const change = { add: [next.self], remove: [member.self] };
      const moving = cluster.pass(pick(SPAN_MS)).then(() => member.changeMembers(change, PATIENT));
      await gather(cluster, crowd, cache, false);
      await gather(cluster, crowd, oneOf(pick, [member, next]), false);
      await moving;
      await finish(cluster, crowd);
      await next.set(KEY, round, TTL_MS, PATIENT);
      mustBe(next.peek(KEY)?.value, round, "a node had become the only member, and a peek found");
    }
  });
}

/**
 * A follower hears that every key may have changed 3 s after a node has fallen silent, and every 10 s from then on. Of a node that is
 * known to be down it hears so once. It hears nothing before it has begun, and begins only when each node tells or is silent.
 */
import type { Pick } from "../../drawn-messages.ts";
import { must, SPARE_MS } from "../../errand.ts";
import { QUIET } from "../settings.ts";
import { inTimedCluster, oneOf, POLICIES } from "../timed-cluster.ts";

const SILENCE_MS = 3000;
const AGAIN_MS = 10_000;
/** A follower decides that when a question has ended, and pauses between two. */
const ROUND_MS = SILENCE_MS + 500;
const WATCHED_MS = SILENCE_MS + AGAIN_MS + ROUND_MS;

/** Returns what is wrong, or null. */
export function checkSilentTellers(pick: Pick): Promise<string | null> {
  const options = { policy: oneOf(pick, POLICIES), timing: QUIET };
  return inTimedCluster(pick, options, async ({ caches: [follower], clock, network, pass }) => {
    const isSilentAtFirst = pick(2) === 0;
    const toldMs: number[] = [];
    const startMs = clock.now().monoMs;
    if (isSilentAtFirst) network.cut(["a"], ["c"]);
    await follower.followChanges((change) => void (change === null && toldMs.push(clock.now().monoMs)));
    const waitedMs = clock.now().monoMs - startMs;
    const isPunctual = isSilentAtFirst ? waitedMs >= SILENCE_MS && waitedMs <= ROUND_MS : waitedMs === 0;
    must(isPunctual, `a follower began after ${waitedMs} ms`);
    await pass(pick(1500));
    must(toldMs.length === 0, "a follower had just begun, and heard that every key may have changed");

    network.cut(["a"], ["c"]);
    const sinceMs = clock.now().monoMs;
    await pass(WATCHED_MS);
    const times = toldMs.splice(0).map((atMs) => atMs - sinceMs);
    const [first = Infinity, second = Infinity] = times;
    const isRegular = isSilentAtFirst
      ? first <= AGAIN_MS + ROUND_MS && second - first >= AGAIN_MS
      : first <= SILENCE_MS + SPARE_MS && second - first >= AGAIN_MS && times.length === 2;
    must(
      isRegular,
      `a node kept silent for ${WATCHED_MS} ms, and a follower was told after [${times.join()}] ms`,
    );

    network.heal();
    network.leave("c");
    await pass(2 * AGAIN_MS + ROUND_MS);
    must(toldMs.length === 1, `a silent node went down, and a follower was told ${toldMs.length} times`);
  });
}

/** A value ends while the machines sleep, and their monotonic clocks stand still. However short the sleep, no near copy outlasts it. */
import { must } from "../../workload/api/api-call.ts";
import { KEY } from "../harness/settings.ts";
import { inTimedCluster, POLICIES } from "../harness/timed-cluster.ts";
import { oneOf, type RandomInt } from "../harness/random.ts";

const TTL_MS = 400;
/** A node notices a longer sleep. */
const SLEEP_MS_MIN = 12;

/** Returns what is wrong, or null. */
export function checkSleptCopies(pick: RandomInt): Promise<string | null> {
  const nearCopies = { staleMsMax: oneOf(pick, [100, 1000]) };
  const options = { policy: oneOf(pick, POLICIES), replication: oneOf(pick, [1, 2, 3]), nearCopies };
  const sleepMs = SLEEP_MS_MIN + pick(oneOf(pick, [10, 300]));
  return inTimedCluster(pick, options, async ({ caches, shift, pass }) => {
    await oneOf(pick, caches).set(KEY, 1, TTL_MS);
    for (const cache of caches) await cache.get(KEY);
    await pass(TTL_MS - sleepMs + 1);
    shift.wallMs += sleepMs;
    for (const cache of caches) {
      must(
        (await cache.get(KEY)) === undefined,
        `a value ended in a sleep of ${sleepMs} ms, and was served after it`,
      );
    }
  });
}

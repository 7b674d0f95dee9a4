/** `cache.promises` lists what the policy promises, less what eviction and near copies take away. */
import { type CacheOptions, policyNamed } from "../../../../src/index.ts";
import { inTimedCluster, POLICIES } from "../harness/timed-cluster.ts";
import { oneOf, type RandomInt } from "../harness/random.ts";
import { has, mustBe } from "./events-and-statistics.ts";

const OF_READS = [
  "linearizable",
  "regular",
  "read-your-writes",
  "monotonic-reads",
  "writes-follow-reads",
  "acknowledged-writes-survive",
];
/** A value may be missing at any time, on one replica earlier than on another. */
const LOST_BY_EVICTION = [...OF_READS, "replicas-converge", "replication-factor"];
/** A read may give a value that was replaced or deleted a moment ago. */
const LOST_BY_NEAR_COPIES = [...OF_READS, "no-resurrection"];
const EVICTIONS: readonly CacheOptions["eviction"][] = [undefined, "refuse", "lru"];

/** Returns what is wrong, or null. */
export async function checkNodePromises(pick: RandomInt): Promise<string | null> {
  const policy = oneOf(pick, POLICIES);
  for (const eviction of EVICTIONS) {
    for (const nearCopies of [undefined, {}]) {
      const lost = new Set([
        ...(eviction === "lru" ? LOST_BY_EVICTION : []),
        ...(nearCopies ? LOST_BY_NEAR_COPIES : []),
      ]);
      const expected = policyNamed(policy)
        ?.promises.filter((promise) => !lost.has(promise))
        .toSorted();
      const problem = await inTimedCluster(
        pick,
        { policy, nodes: ["a"], eviction, nearCopies },
        async ({ caches: [{ promises }] }) =>
          mustBe(has(promises.toSorted(), expected), "a node promised", promises, expected),
      );
      if (problem !== null) return problem;
    }
  }
  return null;
}

/** Keys are as long as they may be, and values must be small. So a single key is more than an answer usually holds. */
import type { KeyPage } from "../../../../src/index.ts";
import { must } from "../../workload/api/api-call.ts";
import { TTL_MS, PATIENT } from "../harness/settings.ts";
import { inTimedCluster, POLICIES } from "../harness/timed-cluster.ts";
import { oneOf, type RandomInt } from "../harness/random.ts";

/** A follower hears of a change within that time. */
const NOTIFICATION_MS = 500;
const TOPICS = ["keys", "cache.changes"];
const KEY_COUNT_MAX = 12;
/** Of one byte, of three, and one that JSON writes with six. */
const LETTERS = ["k", "\u6771", "\u0001"];

/** Followers hear of each key, and listings have each. Returns what is wrong, or null. */
export function checkLongKeys(pick: RandomInt): Promise<string | null> {
  const limits = {
    keyBytesMax: oneOf(pick, [8, 40, 250, 1000]),
    valueBytesMax: oneOf(pick, [16, 256, 4096]),
  };
  const keys = Array.from({ length: 1 + pick(KEY_COUNT_MAX) }, (_, number) => {
    const [start, letter] = [`${number} `, oneOf(pick, LETTERS)];
    const room = (limits.keyBytesMax - start.length) / Buffer.byteLength(letter);
    return start + letter.repeat(oneOf(pick, [1, Math.floor(room)]));
  });
  return inTimedCluster(pick, { policy: oneOf(pick, POLICIES), limits }, async ({ caches, within }) => {
    // Programs may have the topics that the cache has.
    for (const cache of caches) cache.onAsk(oneOf(pick, TOPICS), () => null);
    const unheard = new Set(keys);
    await oneOf(pick, caches).followChanges((change) =>
      change === null ? unheard.clear() : void unheard.delete(change.key),
    );
    await Promise.all(keys.map((key) => oneOf(pick, caches).set(key, 1, TTL_MS, PATIENT)));
    const isNotified = await within(NOTIFICATION_MS, () => unheard.size === 0);
    must(isNotified, `a follower did not hear of ${unheard.size} of ${keys.length} keys`);
    const listed: string[] = [];
    const lister = oneOf(pick, caches);
    for (let from: number | null = 0; from !== null && listed.length <= keys.length;) {
      const page: KeyPage = await lister.listKeys({ from, ...PATIENT });
      listed.push(...page.keys);
      from = page.next;
    }
    const isSame = listed.toSorted().join() === keys.toSorted().join();
    must(isSame, `${keys.length} keys were stored, and the listing has ${listed.length}, or others`);
  });
}

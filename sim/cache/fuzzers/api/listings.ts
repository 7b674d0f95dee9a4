/** Listings miss no key, also where hashes are the same, members change, or the node is cut off. */
import type { Cache } from "../../../../src/index.ts";
import { endOf, API_NAMESPACE, isFailure, must } from "../../workload/api/api-call.ts";
import { inTimedCluster, POLICIES, SAFE_POLICIES } from "../harness/timed-cluster.ts";
import { createLinks } from "../harness/watched-links.ts";
import { oneOf, type RandomInt } from "../harness/random.ts";

/** The keys of each pair have the same hash. */
const TWINS = [
  ["key 1eytqbh", "key 1rrz3vr"],
  ["key a7jy6o", "key 11czpzg"],
  ["key j0c32z", "key pjnmh9"],
].flat();
const KEYS = Array.from({ length: 10 }, (_, number) => `key ${number}`);

/** Writes the keys, in a namespace or in none. Returns its name. */
async function fill(pick: RandomInt, cache: Cache, keys: readonly string[]): Promise<string | undefined> {
  const namespace = oneOf(pick, [undefined, API_NAMESPACE]);
  const part = namespace === undefined ? cache : cache.namespace(namespace);
  await Promise.all(keys.map((key) => part.set(key, 1)));
  return namespace;
}

/** Lists all pages, and throws if they lack a key or never end. Calls `between` after the first one. */
async function requireListed(
  keys: readonly string[],
  cache: Cache,
  options: Parameters<Cache["listKeys"]>[0],
  between?: () => Promise<unknown>,
): Promise<void> {
  const listed = new Set<string>();
  for (let from: number | null = 0, pages = 0; from !== null; pages++) {
    must(pages <= 2 * keys.length, `a listing of ${keys.length} keys did not end after ${pages} pages`);
    if (pages === 1) await between?.();
    const page = await cache.listKeys({ ...options, from });
    for (const key of page.keys) listed.add(key);
    from = page.next;
  }
  const missing = keys.filter((key) => !listed.has(key));
  must(missing.length === 0, `${missing.join()} had a value all the time, and no page had it`);
}

/** A page is full between two keys of the same hash. Returns what is wrong, or null. */
export function checkTwinKeys(pick: RandomInt): Promise<string | null> {
  const options = { policy: oneOf(pick, POLICIES), replication: oneOf(pick, [1, 3, 3]) };
  return inTimedCluster(pick, options, async ({ caches }) => {
    const keys = [...TWINS, ...KEYS.slice(0, pick(3))];
    const namespace = await fill(pick, oneOf(pick, caches), keys);
    await requireListed(keys, oneOf(pick, caches), { namespace, count: oneOf(pick, [1, 1, 2, 3]) });
  });
}

/** Keys move to other replicas between two pages. Returns what is wrong, or null. */
export function checkMovedPages(pick: RandomInt): Promise<string | null> {
  const links = createLinks(2);
  const options = { policy: oneOf(pick, SAFE_POLICIES), replication: 1, connect: links.connect };
  return inTimedCluster(pick, options, async ({ caches: [cache] }) => {
    const namespace = await fill(pick, cache, KEYS);
    const remove = [oneOf(pick, ["b", "c"])];
    await requireListed(KEYS, cache, { namespace, count: 1 + pick(2) }, () => {
      // A node uses its list again if the question for a later page comes faster than the first one did.
      links.delayOf = () => 1;
      return cache.changeMembers({ remove });
    });
  });
}

/** A node has not heard of the others for a while. Its listing may fail, and must not be a part only. Returns what is wrong, or null. */
export function checkCutOffPages(pick: RandomInt): Promise<string | null> {
  const timing = { healthMs: 100, deadlineMs: 100 };
  const options = { policy: oneOf(pick, SAFE_POLICIES), replication: oneOf(pick, [1, 2]), timing };
  return inTimedCluster(pick, options, async ({ caches: [cache], network, pass }) => {
    const namespace = await fill(pick, cache, KEYS);
    network.cut(["a"], ["b", "c"]);
    await pass(pick(1500));
    const { error } = await endOf(requireListed(KEYS, cache, { namespace }));
    if (error !== null && !isFailure(error)) throw error;
  });
}

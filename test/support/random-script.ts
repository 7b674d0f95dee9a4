/** Random scripts over the whole API, with faults and limits. A correct policy must pass all of them. */
import type { Sim, SimulateOptions } from "../../sim/cli/entries/index.ts";
import { CacheError } from "../../src/index.ts";

const POLICIES = ["paxos", "abd", "multi-paxos", "quorum", "chain", "async-primary", "paxos"];
const CACHES: readonly SimulateOptions["cache"][] = [
  {},
  { eviction: "lru", limits: { recordsMax: 2 } },
  { ttlJitter: 0.5, defaultTtlMs: 900 },
  { nearCopies: { staleMsMax: 200 } },
  { limits: { recordsMax: 5, loadsMax: 1, queuedLoadsMax: 1 } },
  { eviction: "lru", limits: { bytesMax: 128e6, ttlMsMax: 60_000 }, ttlJitter: 0.1 },
  { eviction: "lru", limits: { recordsMax: 3 }, nearCopies: { staleMsMax: 100 }, ttlJitter: 0.2 },
  { ttlJitter: 1 },
];

/**
 * The lengths of the lists and the moduli below are coprime, so consecutive seeds go through all combinations
 * of options.
 */
export function randomOptions(seed: number): SimulateOptions {
  return {
    seed,
    policy: POLICIES[seed % POLICIES.length],
    cache: CACHES[seed % CACHES.length],
    durability: seed % 3 === 0 ? "memory" : "journal",
    nodes: seed % 11 === 0 ? 5 : 3,
    clockSkewMs: skewMsOf(seed),
    report: false,
  };
}

const skewMsOf = (seed: number): number => (seed % 5 === 0 ? 40 : 0);

const pick = <Item>(items: readonly Item[]): Item => items[Math.floor(Math.random() * items.length)] as Item;

export async function randomScript(sim: Sim): Promise<void> {
  const keys = pick([["a"], ["a", "b"], ["a", "b", "c", "d"]]);
  const namespaces = pick([[null], [null], ["users"], [null, "users"]]);
  // Each script leaves out some methods, so that the remaining ones race with each other more often.
  const methods = Object.keys(callsOf(sim, keys, null)).filter(
    (name) => name === "get" || Math.random() < 0.6,
  );
  async function client(): Promise<void> {
    for (let count = 0; count < 25; count++) {
      const call = callsOf(sim, keys, pick(namespaces))[pick(methods)];
      await call?.().catch((error: unknown) => {
        if (!(error instanceof CacheError)) throw error;
      });
      await sim.sleep(pick([0, 0, 0, 2, 20, 250]));
    }
  }
  if (skewMsOf(sim.seed) > 0) sim.skew(pick(sim.nodes), pick([-30, 30]));
  await Promise.all([client(), client(), client(), client(), injectFaults(sim)]);
}

async function injectFaults(sim: Sim): Promise<void> {
  for (let count = 0; count < 3; count++) {
    await sim.sleep(pick([5, 100, 400]));
    const name = pick(sim.nodes);
    const other = pick(sim.nodes.filter((each) => each !== name));
    const fault = pick<() => { stop(): void } | undefined>([
      () => sim.partition([name]),
      () => sim.pause(name),
      () => sim.drop(name, other, 0.5),
      () => sim.delay(name, other, 80),
      () => {
        sim.crash(name);
        return undefined;
      },
    ])();
    await sim.sleep(pick([30, 300, 1500]));
    if (fault === undefined) await sim.restart(name);
    else fault.stop();
  }
}

function callsOf(
  sim: Sim,
  keys: readonly string[],
  namespace: string | null,
): Record<string, () => Promise<unknown>> {
  const node = sim.node(pick(sim.nodes));
  const part = namespace === null ? node : node.namespace(namespace);
  const key = pick(keys);
  const value = pick([1, 2, 3, "text", { id: Math.random() }, Math.floor(Math.random() * 1e6)]);
  const ttlMs = pick([undefined, undefined, 30, 400, 60_000, Infinity]);
  const tags = pick([[], ["t"], ["t", "u"]]);
  const slowly = <Value>(result: Value): Promise<Value> => sim.sleep(pick([0, 5, 100])).then(() => result);
  return {
    get: () => part.get(key),
    lookup: () => part.lookup(key),
    getMany: () => part.getMany(keys),
    remainingMs: () => part.remainingMs(key),
    listKeys: () => node.listKeys({ namespace: namespace ?? undefined }),
    set: () => part.set(key, value, ttlMs, { deadlineMs: pick([3, 1000, 1000]) }),
    setTagged: () => part.set(key, value, ttlMs, { tags }),
    setMany: () =>
      part.setMany(
        keys.map((each) => [each, value]),
        ttlMs,
      ),
    delete: () => part.delete(key),
    deleteTag: () => node.deleteTag(pick(["t", "u"])),
    clear: () => node.namespace("users").clear(),
    touch: () => part.touch(key, ttlMs ?? 1000),
    setIfAbsent: () => part.compareAndSet(key, null, value, ttlMs),
    compareAndSet: async () =>
      part.compareAndSet(key, await slowly((await part.read(key)).version), value, ttlMs),
    increment: () => part.increment(key, pick([1, 1, -1, 0, 0.1]), ttlMs),
    update: () => part.update(key, (old) => (old === 1 ? undefined : value), ttlMs),
    updateEntry: () =>
      part.updateEntry(key, (old) => ({ result: 0, next: old ? undefined : { value, ttlMs } })),
    load: () => part.getOrLoad(key, () => slowly(value), { ttlMs, tags, waitForOthersMs: pick([0, 200]) }),
    loadStale: () =>
      part.lookupOrLoad(key, () => slowly(value), { ttlMs: () => pick([0, 50]), staleMs: 600 }),
    loadNothing: () => part.getOrLoad(key, () => slowly(undefined), { negativeTtlMs: pick([0, 200]) }),
    loadMany: () =>
      part.getOrLoadMany(keys, () => slowly(new Map([[key, value]])), { deadlineMs: pick([50, 2000]) }),
    snapshot: () =>
      node
        .exportTo("/snapshot")
        .then(slowly)
        .then(() => node.importFrom("/snapshot")),
    async lock() {
      const lock = await slowly(await node.lock(key, { ttlMs: pick([100, 2000]), waitMs: pick([0, 300]) }));
      // Releasing a lock on a crashed node never returns, so limit the wait.
      await Promise.race([lock?.release(), sim.sleep(1500)]);
    },
  };
}

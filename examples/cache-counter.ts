/**
 * Counters in the cache, added to in three ways while machines crash and the network fails them:
 *
 *     npx cache-sim run ./examples/cache-counter.yaml --seeds 1..50
 *
 * - `increment` adds in one step, under the policy `paxos`: nothing is lost, and nothing counted twice.
 * - `compare-and-set` reads, and sets the sum unless somebody was there in between, under `async-primary`. It
 *   is right until a primary fails, with what it had acknowledged last.
 * - `get-and-set` reads, and sets the sum. Of two who do that at the same time, one is lost.
 */
import { type Cache, CacheError, createCache } from "cache-sim";
import type { MachineEnv, OwnAnswer, OwnNode, OwnSystem } from "cache-sim/system";

export const system: OwnSystem = {
  summary: "counters in the cache",
  operations: {
    add: { weight: 5, input: (draw) => draw.int("amount", 1, 9) },
    read: { weight: 3 },
  },
  audit: "read",
  model: "counter",
  variants: {
    increment: { summary: "adds in one step, with paxos" },
    "compare-and-set": { summary: "reads, and sets if nobody was there in between, with async-primary" },
    "get-and-set": { summary: "reads and sets, with abd" },
  },
  start,
};

const POLICIES: Readonly<Record<string, string>> = {
  increment: "paxos",
  "compare-and-set": "async-primary",
  "get-and-set": "abd",
};

const TTL_MS = 3_600_000;

function start(machine: MachineEnv, { variant }: { readonly variant: string }): OwnNode {
  const cache = createCache({
    transport: machine.network,
    clock: machine.clock,
    random: () => machine.random(),
    policy: POLICIES[variant],
  });
  return {
    async perform({ f, key, input, deadlineMs }): Promise<OwnAnswer> {
      const untilMs = machine.clock.now().monoMs + deadlineMs;
      const options = (): Options => {
        return { deadlineMs: Math.max(1, Math.floor(untilMs - machine.clock.now().monoMs)) };
      };
      try {
        if (f === "read") return { result: "ok", output: (await cache.get<number>(key, options())) ?? 0 };
        await add(cache, variant, key, Number(input), options);
        return { result: "ok", output: null };
      } catch (error) {
        if (!(error instanceof CacheError)) throw error;
        return { result: error.code === "indeterminate" ? "indeterminate" : "fail", error: error.code };
      }
    },
  };
}

/** Each call has what is left of the time that the client gives. */
interface Options {
  readonly deadlineMs: number;
}

async function add(
  cache: Cache,
  variant: string,
  key: string,
  amount: number,
  options: () => Options,
): Promise<void> {
  if (variant === "increment") {
    await cache.increment(key, amount, TTL_MS, options());
    return;
  }
  for (;;) {
    const found = await cache.lookup<number>(key, options());
    if (found.status === "unavailable") throw found.error;
    const [sum, version] = found.status === "hit" ? [found.value, found.version] : [0, null];
    if (variant === "get-and-set") return cache.set(key, sum + amount, TTL_MS, options());
    if ((await cache.compareAndSet(key, version, sum + amount, TTL_MS, options())).isSet) return;
  }
}

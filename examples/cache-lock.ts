/**
 * A lock in the cache, in the hands of programs that crash, stand still and have wrong clocks:
 *
 *     npx cache-sim run ./examples/cache-lock.yaml --seeds 1..50
 *
 * Clients take a lock, look whether they still have it, and give it back. The model has one holder at a time,
 * and tokens that only grow.
 *
 * - `lock` is the lock of the cache, under the policy `paxos`.
 * - `set-if-none` is how many do it: a value that expires, set if there is none, under `async-primary`. Who
 *   holds it trusts in the time that he gave it, and a primary that fails may forget whose it was.
 */
import { type Cache, CacheError, createCache, type Lock } from "cache-sim";
import { type Data, defineModel, type MachineEnv, type OwnAnswer, type OwnNode } from "cache-sim/system";
import type { OwnSystem } from "cache-sim/system";

/** The token of whoever has the lock, or null; and the highest that there was. */
type State = readonly [holder: number | null, highest: number];

const model = defineModel<State>({
  name: "fenced-lock",
  summary: "Held by one at a time, who may lose it; whoever gets it has a higher token than all before.",
  names: { take: "take", look: "look", giveBack: "giveBack" },
  queries: [],
  initial: () => [null, 0],
  step([holder, highest], { f, output, isAnswered }) {
    if (!isAnswered || output === null) return [holder, highest];
    const { token, wasHeld } = output as { readonly token: number; readonly wasHeld?: boolean };
    // The holder before has lost it, if he never says that it was still his.
    if (f === "take") return token > highest ? [token, token] : undefined;
    // Who was not answered may have it all the same, and is heard of when he looks.
    const isNews = token > highest;
    if (wasHeld === true && holder !== token && !isNews) return undefined;
    const isLost = wasHeld !== true && (holder === token || isNews);
    const present = wasHeld === true ? token : isLost ? null : holder;
    return [f === "giveBack" && present === token ? null : present, Math.max(highest, token)];
  },
  identify: (state) => state.join(" "),
});

export const system: OwnSystem = {
  summary: "a lock in the cache",
  operations: { take: { weight: 2 }, look: { weight: 4 }, giveBack: { weight: 1 } },
  model,
  variants: {
    lock: { summary: "cache.lock, with paxos" },
    "set-if-none": { summary: "a value that expires, set if there is none, with async-primary" },
  },
  start,
};

const TTL_MS = 1000;

/** What both ways have in common. */
type Held = Pick<Lock, "token" | "isHeld" | "release">;

function start(machine: MachineEnv, { variant }: { readonly variant: string }): OwnNode {
  const { clock } = machine;
  const cache = createCache({
    transport: machine.network,
    clock,
    random: () => machine.random(),
    policy: variant === "lock" ? "paxos" : "async-primary",
    clockDriftPpm: 20_000,
  });
  const held = new Map<string, Held[]>();

  async function setIfNone(key: string, deadlineMs: number): Promise<Held | undefined> {
    const sinceMs = clock.now().monoMs;
    const { isSet, version } = await cache.compareAndSet(key, null, 1, TTL_MS, { deadlineMs });
    if (!isSet) return undefined;
    return {
      token: Number.parseInt(version ?? "", 10),
      isHeld: () => clock.now().monoMs < sinceMs + TTL_MS,
      release: () => cache.delete(key),
    };
  }

  async function perform(f: string, key: string, deadlineMs: number): Promise<Data> {
    const own = held.get(key) ?? [];
    held.set(key, own);
    if (f !== "take") {
      const lock = f === "look" ? own.at(-1) : own.shift();
      if (lock === undefined) return null;
      const wasHeld = lock.isHeld();
      if (f === "look") return { token: lock.token, wasHeld };
      // It is of no use any more, and others get it after its time at the latest.
      if (wasHeld) lock.release().catch(() => {});
      return { token: lock.token, wasHeld };
    }
    const lock = await (variant === "lock" ? lockOf(cache, key, deadlineMs) : setIfNone(key, deadlineMs));
    if (lock === undefined) return null;
    own.push(lock);
    return { token: lock.token };
  }

  return {
    async perform({ f, key, deadlineMs }): Promise<OwnAnswer> {
      try {
        return { result: "ok", output: await perform(f, key, Math.floor(deadlineMs)) };
      } catch (error) {
        if (!(error instanceof CacheError)) throw error;
        return { result: "indeterminate", error: error.code };
      }
    },
  };
}

function lockOf(cache: Cache, key: string, deadlineMs: number): Promise<Lock | undefined> {
  return cache.lock(key, { ttlMs: TTL_MS, deadlineMs });
}

/** A program follows changes while a node is down and comes back. It must hear of what changes there at once. */
import { createControlledClock } from "@phyxius/clock";
import { type Cache, createInMemoryNetwork, openCache } from "../../../../src/index.ts";
import type { Pick } from "../drawn-messages.ts";
import { endOf } from "../errand.ts";
import { timeUntil } from "./time-until.ts";
import { oneOf, POLICIES, START_MS } from "./timed-cluster.ts";

const NODES = ["a", "b", "c"];
const WRITES = 8;
const TOLD_MS = 4000;

/** Returns what is wrong, or null. */
export async function checkFollowedRestart(pick: Pick): Promise<string | null> {
  const clock = createControlledClock({ initialTime: START_MS });
  const network = createInMemoryNetwork({ nodes: NODES });
  const setup = { clock, policy: oneOf(pick, POLICIES), replication: 1, random: () => 0.5 };
  const start = (node: string, how: "new" | "rejoin"): Promise<Cache> =>
    openCache({ ...setup, transport: network.join(node), start: how });
  const caches = await Promise.all(NODES.map((node) => start(node, "new")));
  const [follower, crashing] = caches as [Cache, Cache];
  const heard = new Set<string | null>();
  await follower.followChanges((change) => void heard.add(change?.key ?? null));
  network.leave(crashing.self);
  await crashing.stop();
  await timeUntil(clock, pick(1500), () => false);
  const restarted = await start(crashing.self, "rejoin");
  heard.clear();
  const written: string[] = [];
  for (let number = 0; number < WRITES; number++) {
    const key = `key ${pick(1000)}`;
    void endOf(restarted.set(key, number)).then(({ error }) => error === null && written.push(key));
  }
  await timeUntil(clock, pick(100), () => false);
  const untold = (): string | undefined => written.find((key) => !heard.has(key) && !heard.has(null));
  await timeUntil(clock, TOLD_MS, () => untold() === undefined);
  const key = untold();
  await Promise.all([...caches, restarted].map((cache) => cache.stop()));
  return key === undefined
    ? null
    : `with ${setup.policy}, a node restarted and wrote "${key}", and a follower heard nothing`;
}

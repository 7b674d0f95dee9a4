/** Nodes that wait for each other's loads, when the one that loads is gone. */
import { ms } from "@phyxius/clock";
import type { Cache } from "../../../../src/index.ts";
import { type FuzzCall, must } from "../../workload/api/api-call.ts";
import { withOwnCluster } from "../harness/machine-cluster.ts";
import { watchTimers } from "../harness/deadlines.ts";
import { load } from "../../workload/api/load-methods.ts";

/** How long nodes wait for the load of another one, and how long that has been under way when its node is gone. */
const WAIT_MS = 100;
const GONE_MS = 20;
const USUAL_MS = 20;
/** The loader takes almost as long as it may. */
const LOAD_MS = 100;
const LIMIT_MS = 110;
const LATE_MS = 5;
const NEEDED_MS = 500;
/** Different nodes say whose turn it is to load them. */
const KEYS = ["one", "two", "three"];

/**
 * Whoever waits asks the source when that time is over, and gets what it says, though the call has no deadline of its own. Whoever
 * comes after that does not wait for the node that is gone.
 */
export async function loadAfterCrash(fuzzCall: FuzzCall): Promise<void> {
  const { clock, id, number, left } = fuzzCall;
  if (left().deadlineMs < NEEDED_MS) return;
  // What is not kept is loaded by everybody.
  const options = { waitForOthersMs: WAIT_MS, loadMs: LIMIT_MS, ttlMs: 0 };

  async function loadAll(cache: Cache, mostMs: number): Promise<void> {
    const sinceMs = clock.now().monoMs;
    const endWatch = watchTimers(clock);
    const waitsMs: number[] = [];
    const loader = async (): Promise<string> => {
      waitsMs.push(clock.now().monoMs - sinceMs);
      await clock.sleep(ms(LOAD_MS));
      return id;
    };
    const values = await Promise.all(
      KEYS.map((key, place) => load(number + place, cache, key, loader, options)),
    ).finally(endWatch);
    // If the machine stood still, the watch may come next.
    await clock.sleep(ms(1));
    if (!endWatch()) return;
    const wrong = values.find((value) => value !== id);
    must(wrong === undefined, `"${wrong}" was loaded for a key whose former loader is gone`);
    const waitedMs = Math.max(...waitsMs);
    must(waitedMs <= mostMs + LATE_MS, `a node waited ${waitedMs} ms for the load of one that is gone`);
  }

  await withOwnCluster(
    fuzzCall,
    { policy: "abd", timing: { deadlineMs: USUAL_MS } },
    async ({ network, caches: [gone, next, last] }) => {
      for (const key of KEYS) void gone.getOrLoad(key, () => new Promise(() => {}), options).catch(() => {});
      await clock.sleep(ms(GONE_MS));
      network.leave("a");
      await Promise.all([loadAll(next, WAIT_MS), clock.sleep(ms(WAIT_MS)).then(() => loadAll(last, 0))]);
    },
  );
}

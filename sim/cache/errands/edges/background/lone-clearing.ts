/** Where keys have no fixed owners, a node asks nobody. It drops an ended record in the first round after its grace, and says so. */
import type { Pick } from "../../drawn-messages.ts";
import { must } from "../../errand.ts";
import { hasRecord } from "../node-states.ts";
import { keysOf } from "../settings.ts";
import { oneOf } from "../timed-cluster.ts";
import { amongPlayedPeers } from "./played-peers.ts";
import { recordOf } from "./played-words.ts";

const TIMING = { expiryMs: 100, graceMs: 400 };
const LIFE_MS_MAX = 600;

/** Returns what is wrong, or null. */
export function checkLoneClearing(pick: Pick): Promise<string | null> {
  const options = { peers: ["b", "c"], policy: { hasFixedOwners: false }, timing: TIMING };
  return amongPlayedPeers(pick, { ...options, works: ["expiry"] }, async ({ cache, kit, pass }) => {
    const startMs = kit.ttl.nowMs();
    const records = keysOf(8).map((key) =>
      recordOf(key, 1, oneOf(pick, [null, "1"]), startMs + pick(LIFE_MS_MAX)),
    );
    let told = 0;
    cache.subscribe((event) => void (event.type === "cache.cleanup.completed" && (told += event.evictions)));
    kit.store.applyAll(records);
    while (told < records.length) {
      await pass(1 + pick(TIMING.expiryMs));
      for (const { key, expireAtMs } of records) {
        const [overMs, isHeld] = [kit.ttl.nowMs() - expireAtMs - TIMING.graceMs, hasRecord(cache, key)];
        const isRight = isHeld ? overMs <= TIMING.expiryMs : overMs >= 0;
        must(isRight, `${overMs} ms after its grace, the node ${isHeld ? "held" : "had dropped"} "${key}"`);
      }
      const dropped = records.length - cache.getStateSnapshot().records.size;
      must(told === dropped, `the node dropped ${dropped} records, and told of ${told}`);
    }
  });
}

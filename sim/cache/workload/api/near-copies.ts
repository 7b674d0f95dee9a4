/** Nodes keep copies of what they read, where the policy allows that. If they did not, each answer would be right all the same. */
import { ms } from "@phyxius/clock";
import { NEAR_STALE_MS } from "../../adapter/cache-settings.ts";
import { type ApiCall, FOREVER_MS } from "./api-call.ts";

/** Where there is room for few copies, others may take the place of this one. */
const ROUNDS = 5;
const MADE_MS = 100;
const LOOK_MS = 10;
/** For so long it is served only if its replicas say again that nothing has changed. */
const KEPT_MS = 1.5 * NEAR_STALE_MS;

/** Nobody changes the value, and nothing goes wrong. The key is in no namespace, since those are asked whether they were cleared. */
export async function staysNear(apiCall: ApiCall): Promise<void> {
  const { cache, clock, id, isUndisturbed, nearCopiesMax = Number.POSITIVE_INFINITY, left } = apiCall;
  if (!isUndisturbed || apiCall.staleMsMax === 0) return;
  if (left().deadlineMs < ROUNDS * (MADE_MS + KEPT_MS)) return;
  const key = `near ${id}`;
  // If it ended while the copies of all nodes are compared, some would have it and others not.
  await cache.set(key, id, FOREVER_MS, left());
  let wasCrowded = false;
  for (let round = 0; round < ROUNDS; round++) {
    await cache.get(key, left());
    await clock.sleep(ms(MADE_MS));
    const sinceMs = clock.now().monoMs;
    while (cache.peek(key) !== undefined) {
      if (clock.now().monoMs - sinceMs > KEPT_MS) return;
      await clock.sleep(ms(LOOK_MS));
    }
    wasCrowded ||= (cache.getStats().near?.copies ?? 0) >= nearCopiesMax;
  }
  apiCall.internalCheck(wasCrowded, `a node read a value ${ROUNDS} times, and never kept a copy of it`);
}

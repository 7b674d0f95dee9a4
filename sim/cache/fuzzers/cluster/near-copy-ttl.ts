/** Near copies of values whose replicas disagree about the time that is left. */
import { ms } from "@phyxius/clock";
import type { Transport } from "../../../../src/wire/transport/transport.ts";
import { type FuzzCall, createPick, must } from "../../workload/api/api-call.ts";
import { withOwnCluster } from "../harness/machine-cluster.ts";
import { aheadOf, hearsLate } from "../harness/skew.ts";

/** Nodes differ in which of them they own. */
const KEYS = Array.from({ length: 6 }, (_, number) => `key ${number}`);
const LASTING_MS = 60_000;
const TTL_MS = 80;
const BEHIND_MS = 60;
/** So much later comes the word of the other replica. */
const LATE_MS = 10;
const SOON_MS = 2;
const NEEDED_MS = 400;

/**
 * The clock of one replica is behind, and it answers first. The other one is right. A copy ends with its value all the same, also
 * if it was read before.
 */
export async function endWithValue(fuzzCall: FuzzCall): Promise<void> {
  const { clock, id, left } = fuzzCall;
  if (left().deadlineMs < NEEDED_MS) return;
  const [wrong, right] = createPick(id)(2) === 0 ? ["b", "c"] : ["c", "b"];
  const options = {
    policy: "abd",
    // One of them is enough for a copy.
    replication: 2,
    nearCopies: {},
    clockOf: (node: string) => (node === wrong ? aheadOf(clock, -BEHIND_MS) : clock),
    connect: (transport: Transport) =>
      transport.self === "a" ? hearsLate(transport, clock, LATE_MS, right) : transport,
  };
  await withOwnCluster(fuzzCall, options, async ({ caches: [reader] }) => {
    const keep = async (ttlMs: number): Promise<number> => {
      const sinceMs = clock.now().monoMs;
      await Promise.all(KEYS.map((key) => reader.set(key, id, ttlMs)));
      await Promise.all(KEYS.map((key) => reader.get(key)));
      return sinceMs;
    };
    // The first word of a node ends all copies.
    await keep(LASTING_MS);
    await clock.sleep(ms(2 * LATE_MS));
    const endsMs = (await keep(TTL_MS)) + TTL_MS;
    await clock.sleep(ms(SOON_MS));
    for (const key of KEYS) reader.peek(key);
    while (clock.now().monoMs <= endsMs + LATE_MS) await clock.sleep(ms(LATE_MS));
    const kept = KEYS.find((key) => reader.peek(key) !== undefined);
    must(kept === undefined, "a near copy was read after its value had ended");
  });
}

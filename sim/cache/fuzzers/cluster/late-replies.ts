/** A node to which all messages come late. What it knows was so when it asked, and not when it heard of it. */
import { type Clock, ms } from "@phyxius/clock";
import type { Transport } from "../../../../src/wire/transport/transport.ts";
import { type FuzzCall, endOf, must } from "../../workload/api/api-call.ts";
import { withOwnCluster } from "../harness/machine-cluster.ts";

const STALE_MS = 100;
const DELAY_MS = 40;
/** How long after a question the value is replaced. */
const SOON_MS = 2;
const TTL_MS = 60_000;
const NEEDED_MS = 600;
/** They are at different nodes. */
const NAMES = ["one", "two", "three", "four"];

function late(transport: Transport, clock: Clock): Transport {
  return {
    ...transport,
    onFrame: (receive) =>
      transport.onFrame((from, frame) => void clock.sleep(ms(DELAY_MS)).then(() => receive(from, frame))),
  };
}

/** What was replaced is served for a limited time after that, from a copy and from a namespace that was cleared. */
export async function answerLate(fuzzCall: FuzzCall): Promise<void> {
  const { clock, left } = fuzzCall;
  if (left().deadlineMs < NEEDED_MS) return;
  const options = {
    policy: "abd",
    // A node that does not hold the value hears only of the keys that it asks for.
    replication: 1,
    nearCopies: { staleMsMax: STALE_MS },
    connect: (transport: Transport) => (transport.self === "a" ? late(transport, clock) : transport),
  };
  await withOwnCluster(fuzzCall, options, async ({ network, caches: [reader, , writer] }) => {
    const parts = NAMES.map((name) => ({ name, own: reader.namespace(name), other: writer.namespace(name) }));
    await Promise.all(parts.map(({ other }) => other.set("value", "old", TTL_MS)));
    const reading = Promise.all(parts.map(({ own }) => own.get("value")));
    await clock.sleep(ms(SOON_MS));
    await Promise.all(parts.map(({ other }) => other.clear()));
    await Promise.all([reading, clock.sleep(ms(STALE_MS + 1))]);
    const found = await Promise.all(parts.map(({ own }) => own.get("value")));
    const place = found.findIndex((value) => value !== undefined);
    must(place < 0, `a value was read more than ${STALE_MS} ms after its namespace had been cleared`);

    await Promise.all(NAMES.map((name) => writer.set(name, "old", TTL_MS)));
    // Then it asks for leave to keep a copy.
    await Promise.all(NAMES.map((name) => reader.get(name)));
    await clock.sleep(ms(SOON_MS));
    network.cut(["a"], ["b", "c"]);
    const ends = await Promise.all(
      NAMES.map((name) => endOf(writer.set(name, "new", TTL_MS, { deadlineMs: SOON_MS }))),
    );
    await clock.sleep(ms(STALE_MS + 1));
    const kept = NAMES.find(
      (name, at) => ends[at]?.error === null && reader.peek<string>(name)?.value === "old",
    );
    must(kept === undefined, `a copy was served more than ${STALE_MS} ms after its value had been replaced`);
  });
}

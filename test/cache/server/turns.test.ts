import { afterEach, expect, test } from "vitest";
import { createCache, type Cache, type PolicyKit } from "../../../src/index.ts";
import { paxos } from "../../../src/policies/paxos.ts";
import { createControlledClock } from "@phyxius/clock";
import { connectRaw, type RawClient } from "../../support/raw-client.ts";
import { type ServedCluster, serveCluster } from "../../support/served-cluster.ts";

let cluster: ServedCluster | undefined;
let client: RawClient | undefined;
afterEach(async () => {
  client?.socket.destroy();
  await cluster?.stop();
});

test("the writes of one event loop turn are one store update, and later commands see them", async () => {
  const sizes: number[] = [];
  const create = (kit: PolicyKit) => {
    kit.state.watch(({ from, to }) => void (from.records !== to.records && sizes.push(to.records.size)));
    return paxos.create(kit);
  };
  // On a clock that stands still, no turn is cut short.
  cluster = await serveCluster(1, { policy: { ...paxos, create }, clock: createControlledClock() });
  const before = (cluster.caches[0] as Cache).getStateSnapshot();
  client = await connectRaw(cluster.ports[0] as number);
  const lines = [
    ...Array.from({ length: 20 }, (_, at) => `SET k${at} ${at}`),
    "GET k3",
    "DBSIZE",
    "SET last 1",
  ];
  client.write(lines.map((line) => `${line}\r\n`).join(""));
  const replies: string[] = [];
  while (replies.length < lines.length) replies.push(await client.next());
  expect(replies.slice(-3)).toEqual(["$1\r\n3\r\n", ":20\r\n", "+OK\r\n"]);
  expect(sizes).toEqual([20, 21]);
  expect(before.records.size).toBe(0);
});

test("with the audit log disabled, subscribers still get events and statistics are still counted", async () => {
  const cache = createCache({ limits: { journalEntriesMax: 0 } });
  await cache.set("unheard", 1);
  const heard: string[] = [];
  const end = cache.subscribe(({ type }) => void heard.push(type), { type: "cache.set" });
  await cache.set("heard", 1);
  end();
  await cache.get("heard");
  expect(heard).toEqual(["cache.set.started", "cache.set.completed"]);
  expect(cache.getAuditLog()).toEqual([]);
  expect(cache.getStats()).toMatchObject({ writes: 2, hits: 1 });
  expect(cache.getStateSnapshot().stats.writes).toBe(2);
  await cache.stop();
});

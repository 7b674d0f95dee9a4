import fc from "fast-check";
import { describe, expect } from "vitest";
import type { Client, Tracker } from "../../../src/server/client.ts";
import { Push, type Reply } from "../../../src/server/protocol/reply.ts";
import { ReplyWriter } from "../../../src/server/protocol/reply-writer.ts";
import { trackedKeysOf } from "../../../src/server/tracking/client-keys.ts";
import { Tracking } from "../../../src/server/tracking/tracking.ts";
import { policyNamed } from "../../../src/index.ts";
import { type Cluster, createCluster } from "../cluster.ts";
import { testProperty } from "../../support/property.ts";

fc.configureGlobal({ seed: 20_261_220 });

const KEYS = ["a", "b"];
/**
 * After that time a client has heard: a node is silent for 3 s, and everything is told every 10 s as long as
 * it is.
 */
const HEARD_MS = 15_000;

const key = fc.constantFrom(...KEYS);
const node = fc.constantFrom("n1", "n2", "n3");
const step = fc.oneof(
  { weight: 6, arbitrary: fc.record({ act: fc.constant("read" as const), key }) },
  { weight: 5, arbitrary: fc.record({ act: fc.constant("write" as const), key, node }) },
  { weight: 1, arbitrary: fc.record({ act: fc.constant("delete" as const), key, node }) },
  { weight: 2, arbitrary: fc.record({ act: fc.constant("own" as const), key }) },
  {
    weight: 3,
    arbitrary: fc.record({ act: fc.constant("pass" as const), ms: fc.constantFrom(10, 500, 5000) }),
  },
  { weight: 2, arbitrary: fc.record({ act: fc.constant("cut" as const), node, other: node }) },
  { weight: 2, arbitrary: fc.record({ act: fc.constant("isolate" as const) }) },
  { weight: 2, arbitrary: fc.record({ act: fc.constant("heal" as const) }) },
  { weight: 1, arbitrary: fc.record({ act: fc.constant("restart" as const) }) },
);

/** A client at the first node that keeps what it reads until it is told otherwise, as those of Redis do. */
async function startClient(cluster: Cluster): Promise<{
  readonly kept: ReadonlyMap<string, { readonly value: unknown }>;
  read(key: string): Promise<void>;
  write(key: string, value: string): Promise<void>;
}> {
  const kept = new Map<string, { value: unknown }>();
  const cache = cluster.node("n1");
  const writer = new ReplyWriter();
  writer.protocol = 3;
  const push = (reply: Reply): void => {
    const [word, keys] = reply instanceof Push ? reply.parts : [];
    expect(word).toBe("invalidate");
    if (keys === null) kept.clear();
    else for (const reported of keys as readonly string[]) kept.delete(reported);
  };
  const client = { database: 0, tracker: null, writer, push, pushAfterReplies: push } as unknown as Client;
  const tracking = new Tracking(cache, cluster.clock, new Map([[1, client]]));
  const tracker: Tracker = {
    redirect: 0,
    prefixes: null,
    mode: "all",
    isNoLoop: false,
    own: new Map(),
    hasCachingOverride: false,
    isRedirectBroken: false,
  };
  await cluster.await(tracking.begin(client, tracker));
  const keys = trackedKeysOf(cache, tracking, client, tracker, cache);
  return {
    kept,
    async read(name) {
      if (kept.has(name)) return;
      const reading = { value: undefined as unknown };
      kept.set(name, reading);
      try {
        reading.value = await keys.get(name);
      } catch {
        if (kept.get(name) === reading) kept.delete(name);
      }
    },
    write: (name, value) => keys.set(name, value),
  };
}

describe("a client with client-side caching", () => {
  testProperty([fc.array(step, { minLength: 10, maxLength: 30 })], { numRuns: 60 })(
    "eventually drops every overwritten value, under random partitions and restarts",
    async (steps) => {
      const cluster = createCluster(3, {
        latencyMs: 2,
        policy: policyNamed("paxos"),
        timing: { deadlineMs: 300 },
      });
      const { network } = cluster;
      const client = await startClient(cluster);
      const pending: Promise<unknown>[] = [];
      const begin = (work: Promise<unknown>): void => void pending.push(work.catch(() => {}));
      let written = 0;
      for (const each of steps) {
        if (each.act === "read") begin(client.read(each.key));
        else if (each.act === "own") begin(client.write(each.key, `own ${++written}`));
        else if (each.act === "write") begin(cluster.node(each.node).set(each.key, `${++written}`));
        else if (each.act === "delete") begin(cluster.node(each.node).delete(each.key));
        else if (each.act === "cut" && each.node !== each.other) network.cut([each.node], [each.other]);
        else if (each.act === "isolate") network.cut(["n1"], ["n2", "n3"]);
        else if (each.act === "heal") network.heal();
        else if (each.act === "restart") {
          cluster.crash("n3");
          await cluster.pass(20);
          cluster.restart("n3");
        }
        await cluster.pass(each.act === "pass" ? each.ms : 3);
      }
      await cluster.await(Promise.all(pending));
      // Also while they are cut off: what others have written since is not kept either.
      await cluster.pass(HEARD_MS);
      const isAnswered = new Map<string, unknown>();
      for (const name of KEYS) {
        const found = await cluster.await(cluster.node("n2").lookup(name));
        if (found.status !== "unavailable")
          isAnswered.set(name, found.status === "hit" ? found.value : undefined);
      }
      for (const [name, { value }] of client.kept) {
        if (isAnswered.has(name)) expect([name, value]).toEqual([name, isAnswered.get(name)]);
      }
      network.heal();
      await cluster.pass(HEARD_MS);
      await cluster.await(Promise.all(KEYS.map((name) => client.read(name))));
      await cluster.await(cluster.node("n3").set("a", "last"));
      await cluster.pass(50);
      expect([...client.kept.keys()]).toEqual(["b"]);
      await cluster.stop();
    },
  );
});

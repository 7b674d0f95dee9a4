import { Map } from "immutable";
import { expect, test } from "vitest";
import { checkingSources } from "../../../sim/cache/monitors/reported-sources.ts";
import type { HitSource } from "../../../src/base/observe/events.ts";
import type { Operation } from "../../../src/replication/operation.ts";
import type { Policy } from "../../../src/policies/policy.ts";
import type { PolicyKit } from "../../../src/replication/policy-kit.ts";

/** What it is notified of when a node that holds the version 5 has found this one there. */
async function reportsOf(counter: number, source: HitSource, name = "abd"): Promise<readonly string[]> {
  const reported: string[] = [];
  const found = { value: '"a"', source, version: `${counter}.n1@1` };
  const policy = { name, create: () => ({ get: async () => found }) } as unknown as Policy;
  const records = Map({ k: { version: { counter: 5, node: "n1", incarnation: 1 } } });
  const kit = {
    self: "n2",
    membership: { epoch: 1 },
    state: { deref: () => ({ records }) },
  } as unknown as PolicyKit;
  const watched = checkingSources(policy, {}, (contradiction) => void reported.push(contradiction)).create(
    kit,
  );
  await watched.get({ key: "k" } as Operation);
  return reported;
}

test("a get says where its value was", async () => {
  expect(await reportsOf(5, "local")).toEqual([]);
  expect(await reportsOf(6, "remote")).toEqual([]);
  expect(await reportsOf(6, "local")).toEqual(['n2 found "k" "local", and did not hold it']);
  expect(await reportsOf(5, "remote")).toEqual(['n2 found "k" "remote", and held it itself']);
  expect(await reportsOf(5, "remote", "async-primary")).toEqual([]);
});

import assert from "node:assert/strict";
import { expect, test } from "vitest";
import { type Sim, simulate } from "../../../sim/cli/entries/index.ts";

const OPTIONS = { policy: "paxos", scenario: "every-call", seed: 1, report: false } as const;

test.each([1, 3])("gives a call and a query all three outcomes on %i nodes", async (nodes) => {
  const coverage = await simulate({ ...OPTIONS, nodes, onUnchecked() {} }, async (sim) => {
    await sim.origin.set("k", 1).catch(() => {});
    await sim
      .node("n1")
      .set("k", 1)
      .catch(() => {});
  });
  expect(coverage.summary).toContain("6 of 6 single faults");
});

test("fails a query and then its cleanup", async () => {
  const result = simulate(OPTIONS, (sim) =>
    sim.origin.set("order", "paid").catch(() => sim.node("n1").delete("claim")),
  );
  await expect(result).rejects.toMatchObject({
    faults: [{ kind: "origin-outage" }, { call: 'delete("claim") on n1' }],
  });
});

test("lets an immediate retry succeed after a lost response", async () => {
  const result = simulate(OPTIONS, async (sim) => {
    const insert = () => sim.origin.set(`row ${sim.origin.data.size}`, 1);
    await insert()
      .catch(insert)
      .catch(() => {});
    assert.ok(sim.origin.data.size < 2);
  });
  await expect(result).rejects.toMatchObject({ faults: [{ moment: "response", lastsMs: 0.001 }] });
});

const localCopy = (handlesGap: boolean) => async (sim: Sim) => {
  const copies = new Set(["k"]);
  await sim.eventually(() =>
    sim.node("n2").followChanges((change) => {
      if (change !== null) copies.delete(change.key);
      else if (handlesGap) copies.clear();
    }),
  );
  await sim.eventually(() => sim.node("n1").set("k", 2));
  await sim.calm();
  await sim.eventually(() => copies.size === 0, { timeoutMs: 15_000 });
};

test("finds a listener that ignores a gap, replays that, and passes a listener that handles it", async () => {
  const faults = [{ call: 'set("k") on n1', kind: "stream-gap", lastsMs: 3000 }];
  await expect(simulate(OPTIONS, localCopy(false))).rejects.toMatchObject({ faults });
  await expect(simulate({ ...OPTIONS, faults }, localCopy(false))).rejects.toThrow("FAULT stream-gap");
  await simulate(OPTIONS, localCopy(true));
});

import { expect, test } from "vitest";
import { registry } from "../../../sim/cli/known.ts";
import { runCell, UNCHECKED } from "../../../sim/experiments/study/cell.ts";
import { someScenario } from "../../../sim/experiments/study/study.ts";
import { defined } from "../../support/defined.ts";
import { exploreHere, smallStudy } from "./small-study.ts";

async function runOf(fields: object, measures: string[], checksFromSeed = 0) {
  const scenario = someScenario(defined(smallStudy({ scenario: fields }).conditions[0]));
  const task = { kind: "cell", scenario, policy: "quorum", firstSeed: 1, lastSeed: 1, measures } as const;
  return defined((await runCell({ ...task, checksFromSeed }, registry)).runs[0]);
}

const workload = { rate: "30/s", keys: 400, mix: { set: 1 } };

// The 2,400 final reads would need over ten times the capacity if they all began within two seconds.
test.each([
  ["nodes that serve 50 requests a second", { cpu: { writes: "50/s" } }],
  ["nodes that need minutes for them", { cpu: { writes: "50/s", reads: "5/s" }, network: { loss: "2%" } }],
  ["network cards", { cpu: "none", network: { card: "20KB/s" } }],
])("the final reads do not overload %s", async (_, capacity) => {
  const run = await runOf({ cluster: { machines: 6 }, workload, ...capacity }, ["lost-writes"]);
  expect(run).toMatchObject({ error: null, figures: [{ part: 0 }] });
  expect(run.broken.filter(({ isPromised }) => isPromised)).toEqual([]);
});

test("a run without final reads has the figures of the complete run", async () => {
  const fields = { workload: { rate: "30/s" }, faults: [{ kind: "crash", at: "2s", lasts: "500ms" }] };
  const measures = ["read-p99", "write-p50", "availability", "stale-hits", "messages", "failover-gap"];
  const { figures } = await runOf(fields, measures);
  expect((await runOf(fields, measures, UNCHECKED)).figures).toEqual(figures);
});

test("a guarantee does not meet a bound of zero under faults that it does not cover", async () => {
  const verdictWith = async (machines: string[]) => {
    const faults = machines.map((among) => ({ kind: "crash", among, at: "1100ms", lasts: "100ms" }));
    const scenario = {
      workload: { rate: "30/s", keys: 2, mix: { get: 1, set: 1 }, begins: "1500ms" },
      faults,
    };
    const { search } = await exploreHere(smallStudy({ scenario, bounds: ["stale-hits = 0"] }));
    return search?.candidates[0]?.bounds[0]?.verdict;
  };
  expect([await verdictWith(["n1"]), await verdictWith(["n1", "n2"])]).toEqual(["met", "undecided"]);
});

test("a warm cache that never reaches its slow origin meets its bound alone", async () => {
  const scenario = {
    cluster: { machines: 1 },
    origin: { concurrency: 1, serviceTime: "100ms" },
    application: { warm: true },
    workload: { rate: "100/s", keys: 10, mix: { get: 1 } },
  };
  const { search } = await exploreHere(smallStudy({ scenario, bounds: ["availability >= 99%"] }));
  expect(search?.cheapest).toBe("quorum");
});

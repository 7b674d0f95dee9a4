import fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { type RecordedChoice, recordedChoices } from "../../support/recorded-choices.ts";
import { connectedToySystem } from "../../support/toy-connections.ts";
import { toyPlan } from "../../support/toy-plan.ts";
import { testProperty } from "../../support/property.ts";

/**
 * Connections keep the order, so one operation may delay another; but none changes what chance has in store
 * for it.
 */
function plan(changes: Partial<Plan> = {}): Plan {
  return toyPlan({
    cluster: { machines: ["n1", "n2", "n3"], replication: 1, transport: "connections" },
    network: { latency: { kind: "uniform", minMs: 0.1, maxMs: 4 }, loss: 0, duplicate: 0, reorder: 0 },
    deadlineMs: 20,
    ...changes,
  });
}

const choicesOf = (changes: Partial<Plan> = {}) => recordedChoices(plan(changes), connectedToySystem);
const full = plan();
const before = await choicesOf();
if (before.size < 150) throw new Error(`${before.size} choices are too few to tell anything`);

function quantiles(
  choices: ReadonlyMap<string, RecordedChoice>,
  leftOut: readonly string[],
): Map<string, number> {
  const gone = new Set(leftOut);
  const kept = [...choices].filter(([identity]) => !identity.split(" ").some((word) => gone.has(word)));
  return new Map(kept.map(([identity, { quantile }]) => [identity, quantile]));
}

describe("over connections, all other random choices stay the same after removing", () => {
  const ids = full.operations.map(({ id }) => id);

  testProperty([fc.subarray(ids, { minLength: 1 })], { seed: 1, numRuns: 40 })(
    "some operations",
    async (removed) => {
      const operations = full.operations.filter(({ id }) => !removed.includes(id));
      expect(quantiles(await choicesOf({ operations }), [])).toEqual(quantiles(before, removed));
    },
  );

  const window = { startMs: 110, endMs: 130 };
  const faults: readonly Plan["faults"][number][] = [
    { kind: "partition", ...window, shape: "halves", left: ["n1"], right: ["n2", "n3"] },
    { kind: "clog", ...window, machine: "n1" },
    { kind: "slow", ...window, machine: "n2", factor: 3 },
    { kind: "slow-reader", ...window, machine: "n1", bytesPerSecond: 10_000 },
  ];

  test.each(faults)("a fault ($kind)", async (fault) => {
    expect(quantiles(await choicesOf({ faults: [fault] }), [])).toEqual(quantiles(before, []));
  });
});

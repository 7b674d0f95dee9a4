import assert from "node:assert/strict";
import { describe, expect, test } from "vitest";
import { worldHarness } from "../../support/world-harness.ts";
import { backgroundCause, operationCause } from "../../../sim/engine/kernel/cause.ts";
import { createSeededChooser } from "../../../sim/engine/kernel/choices.ts";
import { createJourneys } from "../../../sim/engine/world/network/journeys.ts";

const base = { latency: { kind: "constant", ms: 5 }, loss: 0, duplicate: 0, reorder: 0 } as const;
const kindOf = (frame: Uint8Array): string => (frame[0] === 1 ? "store" : "read");

describe("per-message latency settings", () => {
  test("apply to their own message kind only", () => {
    const journeys = createJourneys(
      { ...base, messages: { store: { latency: { kind: "constant", ms: 40 } } } },
      kindOf,
    );
    expect(journeys?.sampler(Uint8Array.of(1))?.(0.5)).toBe(40);
    expect(journeys?.sampler(Uint8Array.of(2))).toBeNull();
  });

  test("add no delay when none are configured", async () => {
    expect(createJourneys(base, kindOf)).toBeNull();
    const registry = worldHarness(["n1", "n2"], base);
    registry.at(1, () => registry.send("n1", "n2", "x"));
    await registry.kernel.run(100_000);
    expect(registry.arrivals.map(({ atUs }) => atUs)).toEqual([6000]);
  });

  test("add the configured extra delay to a message whose receiver is not the nearest machine", async () => {
    const registry = worldHarness(["n1", "n2", "n3"], {
      ...base,
      near: { machines: ["n2", "n3"], awayMs: 75 },
    });
    registry.at(1, () => {
      registry.send("n1", "n2", "x");
      registry.send("n1", "n3", "y");
    });
    await registry.kernel.run(1_000_000);
    expect(registry.arrivals.map(({ atUs }) => atUs)).toEqual([6000, 81_000]);
  });
});

describe("the choice of an operation's nearest machine", () => {
  const machines = ["n2", "n3", "n4"];
  const chooser = createSeededChooser(7);
  const journeys = createJourneys({ ...base, near: { machines, awayMs: 75 } }, kindOf);
  const nearOf = (label: string): string[] => {
    const cause = operationCause(label);
    return machines.filter((machine) => {
      const there = journeys?.extraUs("n1", machine, chooser, cause);
      assert.equal(journeys?.extraUs(machine, "n1", chooser, cause), there);
      return there === 0;
    });
  };

  test("adds no delay to messages that a machine sends to itself", () => {
    const cause = operationCause("c1#1");
    expect(machines.map((machine) => journeys?.extraUs(machine, machine, chooser, cause))).toEqual([0, 0, 0]);
  });

  test("picks exactly one machine per operation, uniformly", () => {
    const counts = new Map<string, number>();
    for (let i = 0; i < 3000; i++) {
      const near = nearOf(`c1#${i}`);
      expect(near).toHaveLength(1);
      counts.set(near[0] ?? "", (counts.get(near[0] ?? "") ?? 0) + 1);
    }
    // Five standard deviations.
    for (const machine of machines) expect(Math.abs((counts.get(machine) ?? 0) - 1000)).toBeLessThan(130);
  });

  test("adds no delay between machines outside the configured list", () => {
    expect(journeys?.extraUs("n1", "n5", chooser, backgroundCause("n1/boot"))).toBe(0);
  });
});

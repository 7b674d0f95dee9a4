import assert from "node:assert/strict";
import { describe, expect, test } from "vitest";
import { createSeededChooser } from "../../../sim/engine/kernel/choices.ts";
import { operationCause } from "../../../sim/engine/kernel/cause.ts";
import { chooseBits, corruptionSites, flipBits } from "../../../sim/engine/world/network/corruption.ts";
import { injure } from "../../support/injure.ts";
import { worldHarness } from "../../support/world-harness.ts";

const MACHINES = ["n1", "n2"];
const FRAME = "0123456789";

/** Bits in which two texts of one length differ. */
function distance(a: Uint8Array, b: Uint8Array): number {
  return a.reduce(
    (sum, byte, i) => sum + ((byte ^ (b[i] as number)).toString(2).match(/1/g)?.length ?? 0),
    0,
  );
}

describe("simulated network corruption", () => {
  test("flips one to three bits in the given share of frames, without changing the sender's buffer", async () => {
    const registry = worldHarness(MACHINES, { corrupt: 0.3 });
    const sent = new TextEncoder().encode(FRAME);
    const received: Uint8Array[] = [];
    registry.at(0, () => registry.env("n2").network.onFrame((_, frame) => received.push(frame)));
    for (let i = 1; i <= 4000; i++) registry.at(i, () => registry.env("n1").network.send("n2", sent));
    await registry.kernel.run(10_000_000);
    expect(new TextDecoder().decode(sent)).toBe(FRAME);
    expect(received).toHaveLength(4000);
    const flips = received.map((frame) => distance(frame, sent));
    const count = (n: number) => flips.filter((each) => each === n).length;
    // 4,000 trials at p = 0.3 have a standard deviation of 29; a third of 1,200 has 16.
    expect(Math.abs(count(0) - 2800)).toBeLessThan(145);
    for (const n of [1, 2, 3]) expect(Math.abs(count(n) - 400)).toBeLessThan(80);
    expect(registry.world.network.statistics).toMatchObject({ delivered: 4000, corrupted: 4000 - count(0) });
  });

  test("as a fault affects only its links and its time window", async () => {
    const registry = worldHarness([...MACHINES, "n3"]);
    injure(registry, "corrupt", { startMs: 100, endMs: 200, share: 1, to: "n2" });
    for (const ms of [50, 150, 250]) {
      registry.at(ms, () => {
        registry.send("n1", "n2", FRAME);
        registry.send("n1", "n3", FRAME);
      });
    }
    await registry.kernel.run(1_000_000);
    const damaged = registry.arrivals.filter(({ text }) => text !== FRAME);
    expect(damaged.map(({ at, atUs }) => [at, atUs])).toEqual([["n2", 151_000]]);
  });

  test("does not affect duplicates or empty frames", async () => {
    const registry = worldHarness(MACHINES, { corrupt: 1, duplicate: 1 });
    registry.at(0, () => registry.send("n1", "n2", FRAME));
    registry.at(10, () => registry.send("n1", "n2", ""));
    await registry.kernel.run(1_000_000);
    expect(registry.arrivals.map(({ text }) => text === FRAME)).toEqual([false, true, false, false]);
    expect(registry.arrivals.slice(2).map(({ text }) => text)).toEqual(["", ""]);
    expect(registry.world.network.statistics.corrupted).toBe(1);
  });

  test("chooses bits uniformly, and no bit twice in a frame", () => {
    const [n1, n2] = MACHINES.map((id) => ({ id }));
    const sites = corruptionSites(n1 as never, n2 as never);
    const chooser = createSeededChooser(1);
    const hits = new Map<number, number>();
    for (let i = 0; i < 6000; i++) {
      const bits = chooseBits(sites, 4, chooser, operationCause(`c#${i}`), 0);
      assert.equal(new Set(bits).size, bits.length);
      for (const bit of bits) hits.set(bit, (hits.get(bit) ?? 0) + 1);
    }
    expect([...hits.keys()].sort((a, b) => a - b)).toEqual([...Array(32).keys()]);
    // 12,000 flips over 32 bits: 375 each, with a standard deviation of 19.
    for (const count of hits.values()) expect(Math.abs(count - 375)).toBeLessThan(100);
    for (let i = 0; i < 50; i++) {
      const bits = chooseBits(sites, 1, chooser, operationCause(`d#${i}`), 0);
      expect(distance(flipBits(new Uint8Array(1), bits), new Uint8Array(1))).toBe(bits.length);
    }
  });
});

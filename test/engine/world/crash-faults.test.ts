import { ms } from "@phyxius/clock";
import { describe, expect, test } from "vitest";
import { injure } from "../../support/injure.ts";
import { type WorldHarness, worldHarness } from "../../support/world-harness.ts";
import { holdGuardsInFile } from "../../support/held-guards.ts";

holdGuardsInFile();

const MACHINES = ["n1", "n2", "n3"];
const END_US = 10_000_000;

function arrivalsAt(registry: WorldHarness, machine: string): string[] {
  return registry.arrivals
    .filter(({ at, text }) => at === machine && text !== "reset")
    .map(({ text }) => text);
}

/** Messages from n1 to n2 at 101, 102, ... ms. */
function stream(registry: WorldHarness, count: number): void {
  for (let i = 1; i <= count; i++) registry.at(100 + i, () => registry.send("n1", "n2", `${i}`));
}

describe("crash-at (a crash after N events)", () => {
  const fault = { startMs: 100, endMs: 500, machine: "n2" };

  test("crashes after exactly N events, and restarts the machine at the fault's end", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "crash-at", { ...fault, afterEvents: 4 });
    stream(registry, 10);
    registry.at(600, () => registry.send("n1", "n2", "after"));
    await registry.kernel.run(END_US);
    expect(arrivalsAt(registry, "n2")).toEqual(["1", "2", "3", "4", "after"]);
    expect(registry.bootsOf("n2")).toEqual([0, 500]);
    expect(registry.arrivals.find(({ text }) => text === "reset")?.atUs).toBe(106_000);
  });

  test.each([1, 2, 3])(
    "crashes after event %d and its microtasks, before the next event",
    async (afterEvents) => {
      const registry = worldHarness(MACHINES);
      const done: string[] = [];
      registry.at(100, () => {
        const { clock, network } = registry.env("n2");
        network.onFrame(() => void Promise.resolve().then(() => done.push("message")));
        void clock.sleep(ms(5)).then(() => done.push("timer"));
      });
      injure(registry, "crash-at", { ...fault, startMs: 101, afterEvents });
      for (const at of [102, 110]) registry.at(at, () => registry.send("n1", "n2", "x"));
      await registry.kernel.run(1_000_000);
      // Whatever an event sets off by promises still belongs to it.
      expect(done).toEqual(["message", "timer", "message"].slice(0, afterEvents));
    },
  );

  test("crashes before further events that are due at the same instant", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "pause", { startMs: 90, endMs: 200, machine: "n2" });
    injure(registry, "crash-at", { ...fault, afterEvents: 2 });
    stream(registry, 5);
    await registry.kernel.run(1_000_000);
    expect(arrivalsAt(registry, "n2")).toEqual(["1", "2"]);
  });

  test("does not crash if fewer events occur during the fault", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "crash-at", { ...fault, afterEvents: 11 });
    stream(registry, 10);
    for (let i = 0; i < 5; i++) registry.at(600 + i, () => registry.send("n1", "n2", "after"));
    await registry.kernel.run(1_000_000);
    expect(arrivalsAt(registry, "n2")).toHaveLength(15);
    expect(registry.world.machine("n2").incarnation).toBe(1);
    expect(registry.world.machine("n2").processor.isFree).toBe(true);
  });

  test("counts timers and resets as events, but not lost messages", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "loss", { startMs: 102.5, endMs: 128, share: 1 });
    injure(registry, "crash-at", { ...fault, afterEvents: 4 });
    registry.at(101, () => void registry.env("n2").clock.sleep(ms(20)));
    stream(registry, 10);
    injure(registry, "crash", { startMs: 130, endMs: 200, machine: "n3" });
    // Two messages, the timer, and the reset of n3's connections.
    await registry.kernel.run(130_999);
    expect(arrivalsAt(registry, "n2")).toEqual(["1", "2"]);
    expect(registry.world.machine("n2").isUp).toBe(true);
    await registry.kernel.run(131_000);
    expect(registry.world.machine("n2").isUp).toBe(false);
  });
});

describe("a crash loop", () => {
  test("restarts the machine repeatedly until it ends, then leaves it up", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "crash-loop", { startMs: 100, endMs: 400, machine: "n2", downMs: 40, upMs: 60 });
    registry.at(450, () => registry.send("n1", "n2", "after"));
    await registry.kernel.run(END_US);
    expect(registry.bootsOf("n2")).toEqual([0, 140, 240, 340]);
    expect(registry.bootsOf("n1")).toEqual([0]);
    expect(arrivalsAt(registry, "n2")).toEqual(["after"]);
  });

  test("that ends while the machine is down restarts it at that moment", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "crash-loop", { startMs: 100, endMs: 220, machine: "n2", downMs: 40, upMs: 60 });
    await registry.kernel.run(END_US);
    expect(registry.bootsOf("n2")).toEqual([0, 140, 220]);
  });

  test("that is shorter than one downtime causes a single restart", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "crash-loop", { startMs: 100, endMs: 130, machine: "n2", downMs: 40, upMs: 60 });
    await registry.kernel.run(END_US);
    expect(registry.bootsOf("n2")).toEqual([0, 130]);
  });
});

describe("a rolling restart", () => {
  test("restarts the machines in the given order, each in an equal time slot", async () => {
    const registry = worldHarness(MACHINES);
    const order = ["n3", "n1", "n2"];
    injure(registry, "rolling-restart", { startMs: 1000, endMs: 7000, machines: order, downMs: 300 });
    await registry.kernel.run(END_US);
    expect(MACHINES.map(registry.bootsOf)).toEqual([
      [0, 3300],
      [0, 5300],
      [0, 1300],
    ]);
  });
});

test("kill-process causes no error on a machine that has no such process or is down", async () => {
  const registry = worldHarness(MACHINES);
  injure(registry, "kill-process", { startMs: 10, endMs: 20, machine: "n1", process: "any" });
  injure(registry, "kill-process", { startMs: 10, endMs: 20, machine: "n2", process: "repair" });
  injure(registry, "crash", { startMs: 5, endMs: 30, machine: "n3" });
  injure(registry, "kill-process", { startMs: 10, endMs: 20, machine: "n3", process: "any" });
  await registry.kernel.run(1_000_000);
  expect(registry.errors).toEqual([]);
});

import { type Clock, ms } from "@phyxius/clock";
import { describe, expect, test } from "vitest";
import { injure } from "../../support/injure.ts";
import { type WorldHarness, worldHarness } from "../../support/world-harness.ts";

const MACHINES = ["n1", "n2"];

/** What n2 did, and when, in milliseconds: the texts of messages, and what the test itself notes. */
function logOf(registry: WorldHarness) {
  const log: [atMs: number, what: string][] = [];
  const note = (what: string) => void log.push([registry.kernel.nowUs / 1000, what]);
  const read = async (): Promise<[number, string][]> => {
    await registry.kernel.run(10_000_000);
    for (const { at, atUs, text } of registry.arrivals) if (at === "n2") log.push([atUs / 1000, text]);
    return log.sort((a, b) => a[0] - b[0]);
  };
  return { note, read };
}

function clockOf(registry: WorldHarness): Clock {
  return registry.env("n2").clock;
}

test("a crash cancels a machine's pending CPU work, so it restarts on time", async () => {
  const registry = worldHarness(MACHINES);
  registry.at(1, () => registry.env("n2").keepBusy(3_000_000));
  injure(registry, "crash", { startMs: 100, endMs: 200, machine: "n2" });
  await registry.kernel.run(10_000_000);
  expect(registry.world.machine("n2").bootedAtUs).toBe(200_000);
});

describe("a pause", () => {
  test("queues messages and timers, and runs them in arrival order when it ends", async () => {
    const registry = worldHarness(MACHINES);
    const order: string[] = [];
    registry.at(1, () => {
      void clockOf(registry)
        .sleep(ms(130))
        .then(() => order.push(`timer at ${clockOf(registry).now().monoMs}`));
      registry.env("n2").network.onFrame((_, frame) => order.push(new TextDecoder().decode(frame)));
    });
    injure(registry, "pause", { startMs: 100, endMs: 200, machine: "n2" });
    for (const at of [90, 120, 140, 250]) registry.at(at, () => registry.send("n1", "n2", `sent ${at}`));
    await registry.kernel.run(199_999);
    expect(order).toEqual(["sent 90"]);
    await registry.kernel.run(200_000);
    expect(order).toEqual(["sent 90", "sent 120", "timer at 200", "sent 140"]);
    await registry.kernel.run(1_000_000);
    expect(order).toHaveLength(5);
    expect(registry.world.machine("n2").processor.isFree).toBe(true);
  });

  test("drains the microtasks of each queued event before the next one", async () => {
    const registry = worldHarness(MACHINES);
    const order: string[] = [];
    registry.at(1, () => {
      registry.env("n2").network.onFrame((_, frame) => {
        const text = new TextDecoder().decode(frame);
        order.push(text);
        void Promise.resolve().then(() => order.push(`${text} settled`));
      });
    });
    injure(registry, "pause", { startMs: 100, endMs: 200, machine: "n2" });
    registry.at(150, () => registry.send("n1", "n2", "a"));
    registry.at(151, () => registry.send("n1", "n2", "b"));
    await registry.kernel.run(1_000_000);
    expect(order).toEqual(["a", "a settled", "b", "b settled"]);
  });

  test("stops neither the machine's clock nor other machines", async () => {
    const registry = worldHarness(MACHINES);
    const { note, read } = logOf(registry);
    injure(registry, "pause", { startMs: 100, endMs: 200, machine: "n2" });
    registry.at(150, () => {
      note(`n2 shows ${clockOf(registry).now().monoMs}`);
      registry.send("n2", "n1", "sent by force");
    });
    expect(await read()).toEqual([[150, "n2 shows 150"]]);
    expect(registry.arrivals.map(({ at, atUs }) => [at, atUs])).toEqual([["n1", 151_000]]);
  });

  test("makes an interval timer fire once on resuming, and then on its original schedule", async () => {
    const registry = worldHarness(MACHINES);
    const { note, read } = logOf(registry);
    registry.at(5, () => void clockOf(registry).interval(ms(30), () => note("tick")));
    injure(registry, "pause", { startMs: 40, endMs: 120, machine: "n2" });
    injure(registry, "crash", { startMs: 200, endMs: 300, machine: "n2" });
    expect((await read()).map(([at]) => at)).toEqual([35, 120, 125, 155, 185]);
  });

  test("that overlaps another lasts until the later end", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "pause", { startMs: 100, endMs: 200, machine: "n2" });
    injure(registry, "pause", { startMs: 150, endMs: 250, machine: "n2" });
    registry.at(120, () => registry.send("n1", "n2", "x"));
    expect(await logOf(registry).read()).toEqual([[250, "x"]]);
  });

  test("delays connection resets and the machine's restart", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "pause", { startMs: 100, endMs: 400, machine: "n2" });
    injure(registry, "crash", { startMs: 120, endMs: 130, machine: "n1" });
    expect(await logOf(registry).read()).toEqual([[400, "reset"]]);

    const rebooting = worldHarness(MACHINES);
    injure(rebooting, "pause", { startMs: 100, endMs: 400, machine: "n2" });
    injure(rebooting, "crash", { startMs: 150, endMs: 200, machine: "n2" });
    await rebooting.kernel.run(399_999);
    expect(rebooting.lives.filter(({ id }) => id === "n2")).toHaveLength(1);
    await rebooting.kernel.run(400_000);
    expect(rebooting.lives.filter(({ id }) => id === "n2")).toHaveLength(2);
    expect(rebooting.world.machine("n2").bootedAtUs).toBe(400_000);
  });

  test("loses its queued events if the machine crashes", async () => {
    const registry = worldHarness(MACHINES);
    const { note, read } = logOf(registry);
    registry.at(
      1,
      () =>
        void clockOf(registry)
          .sleep(ms(120))
          .then(() => note("timer")),
    );
    injure(registry, "pause", { startMs: 100, endMs: 200, machine: "n2" });
    registry.at(130, () => registry.send("n1", "n2", "waits, and is lost"));
    injure(registry, "crash", { startMs: 150, endMs: 300, machine: "n2" });
    registry.at(350, () => registry.send("n1", "n2", "after"));
    expect(await read()).toEqual([[351, "after"]]);
  });

  test("does not run a queued timer that was cancelled in the meantime", async () => {
    const registry = worldHarness(MACHINES);
    const { note, read } = logOf(registry);
    registry.at(1, () => {
      const { clock, network } = registry.env("n2");
      const handle = clock.interval(ms(120), () => note("tick"));
      network.onFrame(() => {
        note("cancels");
        handle.cancel();
      });
    });
    injure(registry, "pause", { startMs: 100, endMs: 200, machine: "n2" });
    registry.at(110, () => registry.send("n1", "n2", "x"));
    expect(await read()).toEqual([[200, "cancels"]]);
  });
});

describe("a slow processor", () => {
  const slow = { startMs: 100, endMs: 500, machine: "n2", costMs: 10 };

  test("adds its cost to each event, one after another", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "slow-cpu", slow);
    for (const text of ["a", "b", "c"]) registry.at(199, () => registry.send("n1", "n2", text));
    registry.at(299, () => registry.send("n1", "n2", "alone"));
    const log = await logOf(registry).read();
    expect(log.map(([at]) => at)).toEqual([210, 220, 230, 310]);
    expect(
      log
        .map(([, text]) => text)
        .slice(0, 3)
        .toSorted(),
    ).toEqual(["a", "b", "c"]);
  });

  test("delays only its own machine's timers", async () => {
    const registry = worldHarness(MACHINES);
    const { note, read } = logOf(registry);
    injure(registry, "slow-cpu", slow);
    registry.at(200, () => {
      void clockOf(registry)
        .sleep(ms(50))
        .then(() => note("n2"));
      void registry
        .env("n1")
        .clock.sleep(ms(50))
        .then(() => note("n1"));
    });
    expect(await read()).toEqual([
      [250, "n1"],
      [260, "n2"],
    ]);
  });

  test("finishes all queued events when the fault ends", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "slow-cpu", { ...slow, costMs: 300 });
    for (const at of [149, 159, 469]) registry.at(at, () => registry.send("n1", "n2", `${at}`));
    registry.at(600, () => registry.send("n1", "n2", "after"));
    expect(await logOf(registry).read()).toEqual([
      [450, "149"],
      [500, "159"],
      [500, "469"],
      [601, "after"],
    ]);
  });

  test("uses the higher cost of two overlapping faults, even mid-event", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "slow-cpu", { ...slow, costMs: 100 });
    injure(registry, "slow-cpu", { startMs: 100, endMs: 300, machine: "n2", costMs: 1000 });
    registry.at(199, () => registry.send("n1", "n2", "x"));
    // 900 ms were left at 300 ms; then no event costs more than 100 ms.
    expect(await logOf(registry).read()).toEqual([[400, "x"]]);
  });

  test("makes no progress during a pause", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "slow-cpu", { ...slow, costMs: 50 });
    injure(registry, "pause", { startMs: 220, endMs: 300, machine: "n2" });
    for (const text of ["a", "b"]) registry.at(199, () => registry.send("n1", "n2", text));
    expect((await logOf(registry).read()).map(([at]) => at)).toEqual([330, 380]);
  });

  test("starts the next event when the current one is cancelled", async () => {
    const registry = worldHarness(MACHINES);
    const { note, read } = logOf(registry);
    injure(registry, "slow-cpu", slow);
    registry.at(150, () => {
      const handle = clockOf(registry).interval(ms(50), () => note("tick"));
      // Amid the tick's own cost, and from outside: a handler could not run then.
      registry.at(205, () => handle.cancel());
    });
    registry.at(200, () => registry.send("n1", "n2", "x"));
    expect(await read()).toEqual([[215, "x"]]);
  });
});

test("a machine's own running time excludes the time it was paused or busy", async () => {
  const registry = worldHarness(MACHINES);
  injure(registry, "pause", { startMs: 100, endMs: 200, machine: "n2" });
  injure(registry, "slow-cpu", { startMs: 300, endMs: 500, machine: "n2", costMs: 10 });
  for (const at of [319, 319, 399]) registry.at(at, () => registry.send("n1", "n2", "x"));
  await registry.kernel.run(1_000_000);
  const own = (fromMs: number, untilMs: number) =>
    registry.world.machine("n2").ownTimeUs(fromMs * 1000, untilMs * 1000) / 1000;
  expect(own(0, 100)).toBe(100);
  expect(own(0, 150)).toBe(100);
  expect(own(120, 180)).toBe(0);
  expect(own(150, 250)).toBe(50);
  expect(own(300, 400)).toBe(80);
  expect(own(0, 1000)).toBe(870);
});

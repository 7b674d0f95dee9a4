import { describe, expect, test } from "vitest";
import { injure } from "../../support/injure.ts";
import { type WorldHarness, worldHarness } from "../../support/world-harness.ts";

const MACHINES = ["n1", "n2", "n3"];
/** So that one byte takes a millisecond. */
const SLOW = { latency: { kind: "constant", ms: 5 }, bytesPerSecond: 1000, queueBytes: 100 } as const;

function texts(registry: WorldHarness): [string, number][] {
  return registry.arrivals.map(({ text, atUs }) => [text[0] as string, atUs / 1000]);
}

function send(registry: WorldHarness, name: string, bytes: number, to = "n2"): void {
  registry.send("n1", to, name.padEnd(bytes, "."));
}

describe("a link of limited bandwidth", () => {
  test("transmits frames one after another, then adds the latency", async () => {
    const registry = worldHarness(MACHINES, SLOW);
    registry.at(0, () => {
      send(registry, "a", 10);
      send(registry, "b", 20);
      send(registry, "c", 5, "n3");
    });
    registry.at(100, () => send(registry, "d", 10));
    await registry.kernel.run(1_000_000);
    expect(texts(registry)).toEqual([
      ["c", 10],
      ["a", 15],
      ["b", 35],
      ["d", 115],
    ]);
  });

  test("drops frames when its queue is full, but accepts any frame when idle", async () => {
    const registry = worldHarness(MACHINES, SLOW);
    registry.at(0, () => {
      send(registry, "a", 500);
      send(registry, "b", 1);
    });
    // 100 bytes are left to be sent, then 60: one more fits when 40 are.
    registry.at(400, () => send(registry, "c", 1));
    registry.at(440, () => send(registry, "d", 41));
    registry.at(440, () => send(registry, "e", 40));
    await registry.kernel.run(1_000_000);
    expect(texts(registry)).toEqual([
      ["a", 505],
      ["e", 545],
    ]);
    expect(registry.world.network.statistics).toMatchObject({ sent: 5, delivered: 2, overflowed: 3 });
  });

  test("takes exactly the time its bandwidth implies for 1,000 small frames", async () => {
    const registry = worldHarness(MACHINES, {
      latency: { kind: "constant", ms: 0 },
      bytesPerSecond: 300_000,
      queueBytes: 1_000_000,
    });
    registry.at(0, () => {
      for (let i = 0; i < 1000; i++) send(registry, "x", 7);
    });
    await registry.kernel.run(1_000_000);
    expect(registry.arrivals.at(-1)?.atUs).toBe(Math.ceil((7000 / 300_000) * 1_000_000));
  });

  test("spends bandwidth on lost frames, but not on duplicates", async () => {
    const lossy = worldHarness(MACHINES, { ...SLOW, loss: 1 });
    lossy.at(0, () => {
      send(lossy, "a", 60);
      send(lossy, "b", 60);
    });
    await lossy.kernel.run(1_000_000);
    expect(lossy.world.network.statistics).toMatchObject({ lost: 1, overflowed: 1 });

    const doubled = worldHarness(MACHINES, { ...SLOW, duplicate: 1 });
    doubled.at(0, () => {
      send(doubled, "a", 10);
      send(doubled, "b", 10);
    });
    await doubled.kernel.run(1_000_000);
    expect(
      texts(doubled).filter(([text], i, all) => all.findIndex(([other]) => other === text) === i),
    ).toEqual([
      ["a", 15],
      ["b", 25],
    ]);
    expect(doubled.arrivals).toHaveLength(4);
  });

  test("delivers a connection reset after the frames sent before it", async () => {
    const registry = worldHarness(MACHINES, SLOW);
    registry.at(10, () => send(registry, "a", 50));
    injure(registry, "crash", { startMs: 20, endMs: 500, machine: "n1" });
    await registry.kernel.run(1_000_000);
    const atN2 = registry.arrivals.filter(({ at }) => at === "n2").map(({ text, atUs }) => [text[0], atUs]);
    expect(atN2).toEqual([
      ["a", 65_000],
      ["r", 65_001],
    ]);
  });
});

describe("congestion", () => {
  const fast = { latency: { kind: "constant", ms: 5 } } as const;

  test("queues messages while it lasts, and releases the rest when it ends", async () => {
    const registry = worldHarness(MACHINES, fast);
    injure(registry, "congestion", { startMs: 100, endMs: 200, bytesPerSecond: 1000 });
    registry.at(99, () => send(registry, "a", 1000));
    registry.at(110, () => {
      send(registry, "b", 30);
      send(registry, "c", 100);
      send(registry, "d", 10);
    });
    registry.at(201, () => send(registry, "e", 1000));
    await registry.kernel.run(1_000_000);
    // c has 50 bytes left when all may go at once; d follows it by its order.
    expect(texts(registry)).toEqual([
      ["a", 104],
      ["b", 145],
      ["c", 205],
      ["d", 205.001],
      ["e", 206],
    ]);
  });

  test("affects only the named link, and overflows its queue", async () => {
    const registry = worldHarness(MACHINES, { ...fast, zones: { z1: ["n1"], z2: ["n2", "n3"] } });
    injure(registry, "congestion", {
      startMs: 0,
      endMs: 900,
      bytesPerSecond: 1000,
      queueBytes: 30,
      from: "n1",
      to: "n2",
    });
    registry.at(10, () => {
      for (const name of ["a", "b", "c", "d"]) send(registry, name, 15);
      send(registry, "x", 900, "n3");
      registry.send("n2", "n1", "y".repeat(900));
    });
    await registry.kernel.run(1_000_000);
    expect(texts(registry)).toEqual([
      ["x", 15],
      ["y", 15],
      ["a", 30],
      ["b", 45],
    ]);
    expect(registry.world.network.statistics.overflowed).toBe(2);
  });

  test("from two overlapping faults applies the lower bandwidth at each moment", async () => {
    const registry = worldHarness(MACHINES, { ...fast, bytesPerSecond: 10_000, queueBytes: 1000 });
    injure(registry, "congestion", { startMs: 0, endMs: 50, bytesPerSecond: 1000 });
    injure(registry, "congestion", { startMs: 0, endMs: 100, bytesPerSecond: 2000 });
    registry.at(0.001, () => send(registry, "a", 400));
    await registry.kernel.run(1_000_000);
    // 50 bytes in 50 ms, 100 in the next 50, and 250 in another 25.
    expect(registry.arrivals.map(({ atUs }) => Math.round(atUs / 100) / 10)).toEqual([130]);
  });

  test("also slows frames that were already queued when it began", async () => {
    const registry = worldHarness(MACHINES, { ...fast, bytesPerSecond: 10_000, queueBytes: 1000 });
    injure(registry, "congestion", { startMs: 20, endMs: 500, bytesPerSecond: 1000 });
    registry.at(0, () => {
      send(registry, "a", 100);
      send(registry, "b", 200);
      send(registry, "c", 50);
    });
    await registry.kernel.run(1_000_000);
    // b has 100 bytes left when it begins.
    expect(texts(registry)).toEqual([
      ["a", 15],
      ["b", 125],
      ["c", 175],
    ]);
  });

  test("delay and slow-link delay are applied independently", async () => {
    const registry = worldHarness(MACHINES, { ...SLOW });
    injure(registry, "slow-link", { startMs: 0, endMs: 40, from: "n1", to: "n2", factor: 10 });
    registry.at(1, () => {
      send(registry, "a", 9);
      send(registry, "b", 90);
    });
    await registry.kernel.run(1_000_000);
    // a left at 10 and has 20 of 50 ms left at 40, which take 2; b is still waiting then, and has all before
    // it.
    expect(texts(registry)).toEqual([
      ["a", 42],
      ["b", 105],
    ]);
  });
});

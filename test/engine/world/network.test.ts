import { describe, expect, test } from "vitest";
import { injure } from "../../support/injure.ts";
import { type WorldHarness, worldHarness } from "../../support/world-harness.ts";

const MACHINES = ["n1", "n2", "n3", "n4"];

/** Sends `count` messages from n1 to n2, one every `gapMs`, from 1 ms on. */
function stream(registry: WorldHarness, count: number, gapMs: number): void {
  for (let i = 0; i < count; i++) registry.at(1 + i * gapMs, () => registry.send("n1", "n2", `${i}`));
}

/** Everybody writes to everybody at the given times; who got through, as `n1>n2@10`. */
async function reachability(registry: WorldHarness, timesMs: readonly number[]): Promise<Set<string>> {
  for (const ms of timesMs) {
    registry.at(ms, () => {
      for (const from of MACHINES)
        for (const to of MACHINES) if (from !== to) registry.send(from, to, `${ms}`);
    });
  }
  await registry.kernel.run(10_000_000);
  return new Set(registry.arrivals.map(({ from, at, text }) => `${from}>${at}@${text}`));
}

describe("the network", () => {
  test("delivers a message once, after the latency", async () => {
    const registry = worldHarness(MACHINES);
    registry.at(5, () => registry.send("n1", "n3", "grüße"));
    await registry.kernel.run(1_000_000);
    expect(registry.arrivals).toEqual([{ atUs: 6000, at: "n3", from: "n1", text: "grüße" }]);
  });

  test("keeps the order of a link, whatever the delays", async () => {
    const registry = worldHarness(MACHINES, { latency: { kind: "lognormal", medianMs: 2, p99Ms: 50 } });
    stream(registry, 500, 0.1);
    await registry.kernel.run(10_000_000);
    expect(registry.arrivals.map(({ text }) => Number(text))).toEqual([...Array(500).keys()]);
  });

  test("lets messages overtake each other with the given probability", async () => {
    const inversions = async (reorder: number) => {
      const registry = worldHarness(MACHINES, {
        latency: { kind: "lognormal", medianMs: 2, p99Ms: 50 },
        reorder,
      });
      stream(registry, 1000, 0.5);
      await registry.kernel.run(10_000_000);
      const order = registry.arrivals.map(({ text }) => Number(text));
      expect(order.toSorted((a, b) => a - b)).toEqual([...Array(1000).keys()]);
      return order.filter((n, i) => i > 0 && n < (order[i - 1] as number)).length;
    };
    const [never, some, always] = [await inversions(0), await inversions(0.1), await inversions(1)];
    expect(never).toBe(0);
    expect(some).toBeGreaterThan(10);
    expect(always).toBeGreaterThan(2 * some);
  });

  test("delays the given share of messages by varying amounts during a jitter fault", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "jitter", { startMs: 0, endMs: 1000, share: 0.2, byMs: 50 });
    stream(registry, 2000, 1);
    await registry.kernel.run(10_000_000);
    const late = registry.arrivals
      .map(({ text, atUs }) => ({ number: Number(text), byMs: atUs / 1000 - Number(text) - 2 }))
      .filter(({ byMs }) => byMs > 0.01);
    expect(Math.max(...late.map(({ number }) => number))).toBeLessThan(1000);
    expect(Math.abs(late.length - 200)).toBeLessThan(65);
    const most = Math.max(...late.map(({ byMs }) => byMs));
    expect(most).toBeGreaterThan(45);
    expect(most).toBeLessThanOrEqual(50);
    expect(registry.arrivals).toHaveLength(2000);
  });

  test("loses and repeats messages with the given probability", async () => {
    // 4,000 trials at p = 0.2 have a standard deviation of 25: five of them on either side.
    const lossy = worldHarness(MACHINES, { loss: 0.2 });
    stream(lossy, 4000, 1);
    await lossy.kernel.run(10_000_000);
    expect(Math.abs(lossy.arrivals.length - 3200)).toBeLessThan(127);
    expect(lossy.world.network.statistics.lost).toBe(4000 - lossy.arrivals.length);

    const repeating = worldHarness(MACHINES, { duplicate: 0.2 });
    stream(repeating, 4000, 1);
    await repeating.kernel.run(10_000_000);
    expect(Math.abs(repeating.arrivals.length - 4800)).toBeLessThan(127);
  });

  test("combines a fault's loss rate with its own as independent probabilities", async () => {
    const registry = worldHarness(MACHINES, { loss: 0.5 });
    injure(registry, "loss", { startMs: 0, endMs: 9_000, share: 0.5 });
    stream(registry, 4000, 1);
    await registry.kernel.run(10_000_000);
    expect(Math.abs(registry.arrivals.length - 1000)).toBeLessThan(137);
  });

  test("throws for a message to a machine outside the cluster", () => {
    const registry = worldHarness(MACHINES);
    registry.at(1, () => registry.send("n1", "n9", "x"));
    return expect(registry.kernel.run(10_000)).rejects.toThrow('"n9", which is not in the cluster');
  });
});

describe("a partition", () => {
  test("blocks both directions between its sides, only while it lasts", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "partition", {
      startMs: 100,
      endMs: 200,
      shape: "halves",
      left: ["n1", "n2"],
      right: ["n3", "n4"],
    });
    const got = await reachability(registry, [50, 150, 250]);
    const side = (machine: string) => (machine === "n1" || machine === "n2" ? 1 : 2);
    for (const from of MACHINES) {
      for (const to of MACHINES) {
        if (from === to) continue;
        expect(got.has(`${from}>${to}@50`)).toBe(true);
        expect(got.has(`${from}>${to}@150`)).toBe(side(from) === side(to));
        expect(got.has(`${from}>${to}@250`)).toBe(true);
      }
    }
  });

  test("cuts one direction only when it is one-way", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "partition", {
      startMs: 100,
      endMs: 200,
      shape: "one-way",
      left: ["n1"],
      right: ["n2", "n3", "n4"],
    });
    const got = await reachability(registry, [150]);
    expect(got.has("n1>n2@150")).toBe(false);
    expect(got.has("n2>n1@150")).toBe(true);
    expect(got.has("n2>n3@150")).toBe(true);
  });

  test("drops messages in flight when it begins, but not those sent after its end", async () => {
    const registry = worldHarness(MACHINES, { latency: { kind: "constant", ms: 20 } });
    injure(registry, "partition", {
      startMs: 100,
      endMs: 200,
      shape: "isolate-one",
      left: ["n1"],
      right: ["n2", "n3", "n4"],
    });
    const got = await reachability(registry, [70, 90, 190, 201]);
    expect(got.has("n1>n2@70")).toBe(true);
    expect(got.has("n1>n2@90")).toBe(false);
    expect(got.has("n1>n2@190")).toBe(false);
    expect(got.has("n1>n2@201")).toBe(true);
  });
});

describe("a slow machine", () => {
  test("has its latency multiplied in both directions, while other links are unaffected", async () => {
    const registry = worldHarness(MACHINES, { latency: { kind: "constant", ms: 2 } });
    injure(registry, "slow", { startMs: 0, endMs: 1000, machine: "n2", factor: 10 });
    registry.at(100, () => {
      registry.send("n1", "n2", "to");
      registry.send("n2", "n1", "from");
      registry.send("n1", "n3", "past");
    });
    await registry.kernel.run(1_000_000);
    expect(Object.fromEntries(registry.arrivals.map(({ text, atUs }) => [text, atUs]))).toEqual({
      to: 120_000,
      from: 120_000,
      past: 102_000,
    });
  });
});

describe("when a slow machine recovers", () => {
  test("messages in flight speed up and arrive in order", async () => {
    const registry = worldHarness(MACHINES, { latency: { kind: "constant", ms: 2 } });
    injure(registry, "slow", { startMs: 0, endMs: 150, machine: "n2", factor: 100 });
    registry.at(50, () => registry.send("n1", "n2", "half way"));
    registry.at(149, () => registry.send("n1", "n2", "just sent"));
    registry.at(151, () => registry.send("n1", "n2", "after"));
    await registry.kernel.run(1_000_000);
    expect(registry.arrivals.map(({ text, atUs }) => [text, atUs])).toEqual([
      ["half way", 151_000],
      ["just sent", 151_990],
      ["after", 153_000],
    ]);
  });

  test("a delayed message is recorded with its actual arrival time, not the one projected during the fault", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "slow-link", { from: "n1", to: "n2", startMs: 5, endMs: 205, factor: 1000 });
    registry.at(10, () => registry.send("n1", "n2", "a"));
    await registry.kernel.run(10_000_000);
    const [{ atUs } = { atUs: 0 }] = registry.arrivals;
    expect(atUs).toBeLessThan(210_000);
    expect(registry.world.network.longJourneys).toEqual([{ fromUs: 10_000, untilUs: atUs }]);
  });

  test("after two overlapping slow faults, all messages arrive promptly and in order", async () => {
    const registry = worldHarness(MACHINES, { latency: { kind: "lognormal", medianMs: 2, p99Ms: 15 } });
    injure(registry, "slow", { startMs: 0, endMs: 1000, machine: "n2", factor: 100 });
    injure(registry, "slow", { startMs: 500, endMs: 2000, machine: "n2", factor: 200 });
    stream(registry, 1000, 2);
    await registry.kernel.run(10_000_000);
    expect(registry.arrivals.map(({ text }) => Number(text))).toEqual([...Array(1000).keys()]);
    expect(registry.arrivals.at(-1)?.atUs).toBeLessThan(2_100_000);
  });
});

describe("FIFO order on a link", () => {
  test("holds across the start and end of a slow fault", async () => {
    // Quantiles set by hand: the first message takes long by itself, before the link is slow.
    const registry = worldHarness(MACHINES, { latency: { kind: "uniform", minMs: 1, maxMs: 90 } });
    injure(registry, "slow", { startMs: 5, endMs: 20, machine: "n2", factor: 100 });
    for (let i = 0; i < 40; i++) registry.at(1 + i, () => registry.send("n1", "n2", `${i}`));
    await registry.kernel.run(20_000_000);
    expect(registry.arrivals.map(({ text }) => Number(text))).toEqual([...Array(40).keys()]);
    expect(registry.arrivals.at(-1)?.atUs).toBeLessThan(400_000);
  });

  test("holds for a crash's reset, which arrives after earlier messages", async () => {
    const registry = worldHarness(MACHINES, { latency: { kind: "uniform", minMs: 1, maxMs: 90 } });
    for (let i = 0; i < 20; i++) registry.at(1 + i, () => registry.send("n2", "n1", `${i}`));
    injure(registry, "crash", { startMs: 22, endMs: 500, machine: "n2" });
    await registry.kernel.run(1_000_000);
    const atN1 = registry.arrivals.filter(({ at }) => at === "n1").map(({ text }) => text);
    expect(atN1).toEqual([...[...Array(20).keys()].map(String), "reset"]);
  });

  test("does not apply to duplicates, some of which arrive after later messages", async () => {
    const registry = worldHarness(MACHINES, {
      latency: { kind: "uniform", minMs: 1, maxMs: 50 },
      duplicate: 1,
    });
    stream(registry, 200, 1);
    await registry.kernel.run(10_000_000);
    const firsts = [...new Set(registry.arrivals.map(({ text }) => Number(text)))];
    expect(firsts).toEqual([...Array(200).keys()]);
    expect(registry.arrivals).toHaveLength(400);
    const order = registry.arrivals.map(({ text }) => Number(text));
    expect(order.filter((n, i) => i > 0 && n < (order[i - 1] as number)).length).toBeGreaterThan(20);
  });
});

describe("a crash", () => {
  test("resets connections, rejects messages while down, and receives again after the restart", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "crash", { startMs: 100, endMs: 200, machine: "n2" });
    registry.at(150, () => registry.send("n1", "n2", "while down"));
    registry.at(250, () => registry.send("n1", "n2", "after"));
    await registry.kernel.run(1_000_000);
    const at = (machine: string) =>
      registry.arrivals.filter((arrival) => arrival.at === machine).map(({ atUs, text }) => [atUs, text]);
    expect(at("n1")).toEqual([
      [101_000, "reset"],
      [152_000, "reset"],
    ]);
    expect(at("n3")).toEqual([[101_000, "reset"]]);
    expect(at("n2")).toEqual([[251_000, "after"]]);
    expect(registry.env("n2").incarnation).toBe(2);
  });

  test("sends no reset across a partition", async () => {
    const registry = worldHarness(MACHINES);
    injure(registry, "partition", {
      startMs: 50,
      endMs: 300,
      shape: "isolate-one",
      left: ["n2"],
      right: ["n1", "n3", "n4"],
    });
    injure(registry, "crash", { startMs: 100, endMs: 200, machine: "n2" });
    registry.at(150, () => registry.send("n1", "n2", "while down"));
    await registry.kernel.run(1_000_000);
    expect(registry.arrivals).toEqual([]);
  });

  test("cancels the machine's timers, and drops and counts later calls of the dead incarnation", async () => {
    const registry = worldHarness(MACHINES);
    let ticks = 0;
    let woke = false;
    registry.at(1, () => {
      const { clock } = registry.env("n2");
      clock.interval(10 as never, () => {
        ticks++;
      });
      void clock.sleep(120 as never).then(() => {
        woke = true;
      });
    });
    injure(registry, "crash", { startMs: 100, endMs: 200, machine: "n2" });
    registry.at(250, () => {
      const dead = registry.lives.find(({ id, incarnation }) => id === "n2" && incarnation === 1);
      dead?.network.send("n1", new Uint8Array(1));
      dead?.journal({ type: "x", operation: null, edge: null, data: null });
      void dead?.clock.sleep(1 as never).then(() => {
        woke = true;
      });
    });
    await registry.kernel.run(1_000_000);
    expect(ticks).toBe(9);
    expect(woke).toBe(false);
    expect(registry.arrivals.filter(({ text }) => text !== "reset")).toEqual([]);
    expect(registry.world.machine("n2").ghostCount).toBe(3);
  });
});

import { describe, expect, test } from "vitest";
import { createDraw } from "../../../sim/engine/kernel/draw.ts";
import { clog, swizzleClog } from "../../../sim/engine/world/faults/clog.ts";
import { createPlaces } from "../../../sim/engine/world/network/places.ts";
import { injure } from "../../support/injure.ts";
import { type WorldHarness, worldHarness } from "../../support/world-harness.ts";

const MACHINES = ["n1", "n2", "n3", "n4"];
const FIVE = { latency: { kind: "constant", ms: 5 } } as const;

function seen(registry: WorldHarness): [text: string, atMs: number][] {
  return registry.arrivals.map(({ text, atUs }) => [text, atUs / 1000]);
}

function occasion(seed: number, startMs = 0, endMs = 1000) {
  const places = createPlaces(MACHINES, { z1: ["n1", "n2"], z2: ["n3", "n4"] });
  return {
    machines: MACHINES,
    places,
    targets: MACHINES,
    crashpoints: [],
    catchUpMs: 0,
    clockSkewMs: 0,
    draw: createDraw(seed),
    startMs,
    endMs,
  };
}

describe("a clog (a link that holds messages back)", () => {
  test("holds messages that would arrive during it, and releases them in order at its end", async () => {
    const registry = worldHarness(MACHINES, FIVE);
    injure(registry, "clog", { startMs: 100, endMs: 200, from: "n1", to: "n2" });
    for (const ms of [94, 96, 150, 160, 196, 210]) registry.at(ms, () => registry.send("n1", "n2", `${ms}`));
    registry.at(150, () => registry.send("n2", "n1", "back"));
    await registry.kernel.run(1_000_000);
    expect(seen(registry)).toEqual([
      ["94", 99],
      ["back", 155],
      ["96", 200],
      ["150", 200],
      ["160", 200],
      ["196", 201],
      ["210", 215],
    ]);
    expect(registry.world.network.statistics).toMatchObject({ held: 3, delivered: 7 });
  });

  test("of a machine holds all its links in both directions, and no others", async () => {
    const registry = worldHarness(MACHINES, FIVE);
    injure(registry, "clog", { startMs: 100, endMs: 200, machine: "n2" });
    registry.at(120, () => {
      for (const from of MACHINES) {
        for (const to of MACHINES) if (from !== to) registry.send(from, to, `${from}>${to}`);
      }
    });
    await registry.kernel.run(1_000_000);
    for (const [text, atMs] of seen(registry)) expect(atMs).toBe(text.includes("n2") ? 200 : 125);
    expect(registry.arrivals).toHaveLength(12);
  });

  test("between two zones delays only the messages in the given direction", async () => {
    const registry = worldHarness(MACHINES, { ...FIVE, zones: { z1: ["n1", "n2"], z2: ["n3", "n4"] } });
    injure(registry, "clog", { startMs: 100, endMs: 200, from: "z1", to: "z2" });
    registry.at(120, () => {
      registry.send("n1", "n4", "over");
      registry.send("n4", "n1", "back");
      registry.send("n1", "n2", "within");
    });
    await registry.kernel.run(1_000_000);
    expect(seen(registry)).toEqual([
      ["back", 125],
      ["within", 125],
      ["over", 200],
    ]);
  });

  test("keeps holding a message while an overlapping clog lasts", async () => {
    const registry = worldHarness(MACHINES, FIVE);
    injure(registry, "clog", { startMs: 100, endMs: 200, machine: "n2" });
    injure(registry, "clog", { startMs: 150, endMs: 300, from: "n1", to: "*" });
    registry.at(120, () => registry.send("n1", "n2", "both"));
    registry.at(120, () => registry.send("n3", "n2", "one"));
    await registry.kernel.run(1_000_000);
    expect(seen(registry)).toEqual([
      ["one", 200],
      ["both", 300],
    ]);
  });

  test("drops released messages if their link is cut or their receiver is down by then", async () => {
    const registry = worldHarness(MACHINES, FIVE);
    injure(registry, "clog", { startMs: 100, endMs: 200, from: "n1", to: "*" });
    injure(registry, "partition", {
      startMs: 150,
      endMs: 250,
      shape: "isolate-one",
      left: ["n2"],
      right: ["n1", "n3", "n4"],
    });
    injure(registry, "crash", { startMs: 150, endMs: 250, machine: "n3" });
    registry.at(120, () => {
      for (const to of ["n2", "n3", "n4"]) registry.send("n1", to, to);
    });
    await registry.kernel.run(1_000_000);
    expect(seen(registry).filter(([text]) => text !== "reset")).toEqual([["n4", 200]]);
    expect(registry.world.network.statistics).toMatchObject({
      blocked: 1,
      refused: 1,
      delivered: 1,
      held: 3,
    });
  });

  test("holds a crash's connection reset, in order with the other messages", async () => {
    const registry = worldHarness(MACHINES, FIVE);
    injure(registry, "clog", { startMs: 100, endMs: 200, machine: "n2" });
    registry.at(110, () => registry.send("n1", "n2", "last words"));
    injure(registry, "crash", { startMs: 112, endMs: 150, machine: "n1" });
    registry.at(160, () => registry.send("n1", "n2", "hello again"));
    await registry.kernel.run(1_000_000);
    expect(seen(registry).filter(([, atMs]) => atMs >= 200)).toEqual([
      ["last words", 200],
      ["reset", 200],
      ["hello again", 200],
    ]);
  });

  test("is generated for either a machine or named links, and is invalid with both or neither", () => {
    expect(clog.draw({}, { ...occasion(3), targets: ["n4"] })).toEqual({
      kind: "clog",
      startMs: 0,
      endMs: 1000,
      machine: "n4",
    });
    expect(clog.draw({ from: "z1" }, occasion(3))).toEqual({
      kind: "clog",
      startMs: 0,
      endMs: 1000,
      from: "z1",
    });
    const { places } = occasion(1);
    const lasts = { min: 0, max: 1 };
    const setting = { machines: MACHINES, places, catchUpMs: 0, clockSkewMs: 0 };
    const both = { from: "n1", among: ["n2"], lasts };
    const noLink = { from: "n1", to: "n1", lasts };
    expect(clog.checkSpec?.(both, setting)).toHaveLength(1);
    expect(clog.checkSpec?.(noLink, setting)).toHaveLength(1);
    expect(clog.checkFault?.(clog.faultSchema.parse({ kind: "clog", startMs: 0, endMs: 1 }))).toHaveLength(1);
    expect(
      clog.checkFault?.(
        clog.faultSchema.parse({ kind: "clog", startMs: 0, endMs: 1, machine: "n1", to: "n2" }),
      ),
    ).toHaveLength(1);
  });
});

describe("a swizzle-clog (staggered clogs of several machines)", () => {
  test("clogs some machines one after the other and opens them in another order", () => {
    const orders = new Set<string>();
    for (let seed = 0; seed < 50; seed++) {
      const { clogs } = swizzleClog.faultSchema.parse(swizzleClog.draw({}, occasion(seed, 100, 1100)));
      expect(clogs.length).toBeGreaterThanOrEqual(2);
      expect(clogs.length).toBeLessThanOrEqual(4);
      const stepMs = 500 / clogs.length;
      for (const [i, each] of clogs.entries()) expect(each.startMs).toBeCloseTo(100 + i * stepMs, 2);
      const ends = clogs.map(({ endMs }) => endMs).sort((a, b) => a - b);
      for (const [i, endMs] of ends.entries()) expect(endMs).toBeCloseTo(600 + (i + 1) * stepMs, 2);
      const opened = clogs.toSorted((a, b) => a.endMs - b.endMs);
      orders.add(
        `${clogs.map(({ machine }) => machine).join()} ${opened.map(({ machine }) => machine).join()}`,
      );
      expect(
        swizzleClog.checkFault?.(
          swizzleClog.faultSchema.parse({ kind: "swizzle-clog", startMs: 100, endMs: 1100, clogs }),
        ),
      ).toEqual([]);
    }
    expect(orders.size).toBeGreaterThan(25);
  });

  test("holds each machine's messages from its own start to its own end", async () => {
    const registry = worldHarness(MACHINES, FIVE);
    injure(registry, "swizzle-clog", {
      startMs: 100,
      endMs: 500,
      clogs: [
        { machine: "n2", startMs: 100, endMs: 500 },
        { machine: "n3", startMs: 200, endMs: 400 },
      ],
    });
    for (const ms of [90, 150, 250, 450, 600]) {
      registry.at(ms, () => {
        registry.send("n1", "n2", `n2 ${ms}`);
        registry.send("n1", "n3", `n3 ${ms}`);
        registry.send("n1", "n4", `n4 ${ms}`);
      });
    }
    await registry.kernel.run(1_000_000);
    const at = new Map(seen(registry));
    expect(["n2 90", "n2 150", "n2 250", "n2 450", "n2 600"].map((text) => at.get(text))).toEqual([
      95, 500, 500, 500, 605,
    ]);
    expect(["n3 90", "n3 150", "n3 250", "n3 450", "n3 600"].map((text) => at.get(text))).toEqual([
      95, 155, 400, 455, 605,
    ]);
    expect([...at].filter(([text, ms]) => text.startsWith("n4") && ms !== Number(text.slice(3)) + 5)).toEqual(
      [],
    );
  });

  test("is invalid if a clog lies outside the fault's window or ends before it starts", () => {
    const fault = { kind: "swizzle-clog" as const, startMs: 100, endMs: 500 };
    const problem = (startMs: number, endMs: number) =>
      swizzleClog.checkFault?.(
        swizzleClog.faultSchema.parse({ ...fault, clogs: [{ machine: "n1", startMs, endMs }] }),
      ).length;
    expect([problem(100, 500), problem(99, 500), problem(100, 501), problem(300, 200)]).toEqual([0, 1, 1, 1]);
  });
});

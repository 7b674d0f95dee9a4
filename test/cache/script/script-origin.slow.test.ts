import { expect, test } from "vitest";
import { simulate, type SimulateOptions } from "../../../sim/cli/entries/index.ts";

const withOrigin = (origin: SimulateOptions["origin"]): SimulateOptions => ({
  seed: 1,
  nodes: 1,
  report: false,
  origin,
});

test("origin queries queue beyond the concurrency limit, and are rejected when that queue is full", () =>
  simulate(withOrigin({ concurrency: 2, serviceTime: "100ms", queueMax: 1 }), async (sim) => {
    const startMs = sim.now();
    const ends = ["a", "b", "c", "d"].map((key) =>
      sim.origin.get(key).then(
        () => sim.now() - startMs,
        ({ code }: { code: string }) => code,
      ),
    );
    expect(sim.origin.stats()).toEqual({ queries: 4, running: 2, queued: 1 });
    expect(await Promise.all(ends)).toEqual([100, 100, 200, "origin-overloaded"]);
  }));

test("an origin read returns the data as of its start", () =>
  simulate(withOrigin({}), async ({ origin }) => {
    origin.data.set("k", "old");
    expect(await Promise.all([origin.set("k", "new"), origin.get("k")])).toEqual([undefined, "old"]);
    expect(await origin.get("k")).toBe("new");
    await origin.delete("k");
    expect(origin.data.size).toBe(0);
  }));

test.each([
  ["finish", 1],
  ["cancel", undefined],
] as const)(
  "when the origin database is set to %s timed-out queries, a timed-out write leaves the value %s",
  (abandoned, value) =>
    simulate(withOrigin({ concurrency: 1, abandoned }), async ({ origin }) => {
      const error = await origin
        .set("k", 1, { signal: AbortSignal.timeout(5) })
        .catch(({ name }: Error) => name);
      expect([error, await origin.get("k")]).toEqual(["TimeoutError", value]);
    }),
);

test("an origin outage fails a pending write without committing it", () =>
  simulate(withOrigin({}), async (sim) => {
    const write = sim.origin.set("k", 1).catch(({ code }: { code: string }) => code);
    sim.fault({ kind: "origin-outage" }).stop();
    expect([await write, await sim.origin.get("k")]).toEqual(["origin-down", undefined]);
  }));

test("a script that uses an origin database without configuring one fails with a hint", async () => {
  await expect(simulate(withOrigin(undefined), (sim) => sim.origin.get("k"))).rejects.toThrow(
    "pass an origin",
  );
  await expect(
    simulate(withOrigin(undefined), (sim) => sim.fault({ kind: "origin-outage" })),
  ).rejects.toThrow("needs an origin");
});

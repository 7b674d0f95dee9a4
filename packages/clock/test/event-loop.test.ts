import { describe, expect, it } from "vitest";
import { createControlledClock, createSystemClock, inBackground } from "@phyxius/clock";

describe("giving way", () => {
  const clock = createSystemClock();

  it("lets timers ring among any number of promises that settle in a row", async () => {
    const timer = AbortSignal.timeout(1);
    while (!timer.aborted) await clock.giveWay?.();
    expect(timer.aborted).toBe(true);
  });

  it("costs no wait while a turn is young", () => {
    expect(createSystemClock().giveWay?.()).toBeNull();
  });

  it("lets all go on who waited, the first first", async () => {
    const order: number[] = [];
    const startMs = performance.now();
    while (performance.now() - startMs < 20) void clock.giveWay?.();
    await Promise.all(
      Array.from({ length: 100 }, async (_, index) => {
        await clock.giveWay?.();
        order.push(index);
      }),
    );
    expect(order).toEqual(Array.from({ length: 100 }, (_, index) => index));
  });

  it("takes no longer for each where very many wait", async () => {
    const own = createSystemClock();
    const calls = Array.from({ length: 250_000 }, () => own.giveWay?.() ?? null);
    const waits = calls.filter((wait) => wait !== null);
    await Promise.all(waits);
    expect(waits.length).toBeGreaterThan(100_000);
  });

  it("is for clocks on which a turn takes time", () => {
    expect(inBackground(clock).giveWay).toBeDefined();
    expect(createControlledClock().giveWay).toBeUndefined();
  });
});

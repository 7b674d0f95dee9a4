import { describe, expect, it } from "vitest";
import { createControlledClock, createSystemClock, inBackground } from "@phyxius/clock";

describe("giveWay (yielding to the event loop)", () => {
  const clock = createSystemClock();

  it("lets a timer fire during an endless loop of awaits", async () => {
    const timer = AbortSignal.timeout(1);
    while (!timer.aborted) await clock.giveWay?.();
    expect(timer.aborted).toBe(true);
  });

  it("returns null if the current event loop turn has only just begun", () => {
    expect(createSystemClock().giveWay?.()).toBeNull();
  });

  it("resumes all waiting callers in FIFO order", async () => {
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

  it("resumes more than 100,000 waiting callers within the test timeout", async () => {
    const own = createSystemClock();
    const calls = Array.from({ length: 250_000 }, () => own.giveWay?.() ?? null);
    const waits = calls.filter((wait) => wait !== null);
    await Promise.all(waits);
    expect(waits.length).toBeGreaterThan(100_000);
  });

  it("exists on a background system clock but not on a controlled clock", () => {
    expect(inBackground(clock).giveWay).toBeDefined();
    expect(createControlledClock().giveWay).toBeUndefined();
  });
});

import { expect, it } from "vitest";
import { createControlledClock, ms } from "@phyxius/clock";
import { startTimer } from "@phyxius/clock/one-shot-timer";
import { heapAfterCollection } from "./heap.ts";

it("cancelled and fired timers do not leak memory while 1,000 other timers are pending", () => {
  const clock = createControlledClock();
  for (let index = 0; index < 1_000; index++) clock.interval(ms(1_000_000_000), () => {});
  const churn = (count: number) => {
    for (let index = 0; index < count; index++) {
      clock.interval(ms(1 + (index % 100)), () => {}).cancel();
      startTimer(clock, 1 + (index % 100), { onDue: () => {} });
      if (index % 100 === 0) clock.advanceBy(100);
    }
    clock.advanceBy(100);
  };
  churn(10_000);
  const before = heapAfterCollection();
  churn(300_000);
  const growth = heapAfterCollection() - before;
  expect(clock.getPendingTimerCount()).toBe(1_000);
  // Keeping one object of each would be some tens of megabytes.
  expect(growth).toBeLessThan(1_000_000);
});

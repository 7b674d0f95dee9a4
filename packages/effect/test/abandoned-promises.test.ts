import { createControlledClock } from "@phyxius/clock";
import { expect, it } from "vitest";
import { runEffect } from "../src/index.ts";

// Vitest fails the whole run for an unhandled rejection.
it("a promise that was to be bounded may reject when nobody waits for it any more", async () => {
  const clock = createControlledClock(0);
  const query = async () => {
    await Promise.resolve();
    throw new Error("no connection");
  };
  const ended = await runEffect((own) => own, { clock });
  const bounded = [
    runEffect((own) => own.timeout(0, query()), { clock }),
    runEffect((own) => own.timeout(0.5, query()), { clock }),
    ended.timeout(10, query()),
  ];
  const ends = await Promise.allSettled(bounded);
  expect(ends.map((end) => end.status === "rejected" && (end.reason as Error).name)).toEqual([
    "TimeoutError",
    "InvalidArgumentError",
    "InterruptedError",
  ]);
});

it("bounded work that nobody waits for ends with its operation, and alarms nobody", async () => {
  const clock = createControlledClock(0);
  await runEffect((own) => void own.timeout(10, () => new Promise(() => {})), { clock });
  await clock.flush();
  expect(clock.getPendingTimerCount()).toBe(0);
});

import { createControlledClock } from "@phyxius/clock";
import { expect, it } from "vitest";
import { runEffect } from "../src/index.ts";

// Vitest fails the whole run for an unhandled rejection.
it("a promise passed to a failed timeout() causes no unhandled rejection when it rejects later", async () => {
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

it("an unawaited timeout() ends with its operation, with no timer or unhandled rejection", async () => {
  const clock = createControlledClock(0);
  await runEffect((own) => void own.timeout(10, () => new Promise(() => {})), { clock });
  await clock.flush();
  expect(clock.getPendingTimerCount()).toBe(0);
});

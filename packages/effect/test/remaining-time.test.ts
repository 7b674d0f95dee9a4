import { createControlledClock } from "@phyxius/clock";
import { expect, it } from "vitest";
import { runEffect } from "../src/index.ts";

it("remainingMs returns whole milliseconds even when the clock time is fractional", async () => {
  const clock = createControlledClock(0.7);
  const left: (number | undefined)[] = [];
  const run = runEffect(
    async (context) => {
      left.push(context.remainingMs());
      clock.advanceTo(3.1);
      left.push(context.remainingMs());
      await context.timeout(context.remainingMs() ?? 0, () => left.push(context.remainingMs()));
      clock.advanceTo(50.6);
      left.push(context.remainingMs());
      clock.advanceTo(50.7);
      left.push(context.remainingMs());
    },
    { clock, timeoutMs: 50 },
  );
  await expect(run).rejects.toThrow("timed out after 50ms");
  expect(left).toEqual([50, 48, 48, 1, 0]);
});

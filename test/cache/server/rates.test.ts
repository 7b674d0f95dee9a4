import { createControlledClock, ms } from "@phyxius/clock";
import { expect, test } from "vitest";
import { createRates } from "../../../src/server/rates.ts";

test("the command rate is the count since the last sample divided by the time, and drops to 0 when idle", () => {
  const clock = createControlledClock();
  const totals = { commands: 0, readBytes: 0, writtenBytes: 0 };
  const rates = createRates(clock, totals);
  totals.commands = 100;
  clock.advanceBy(ms(2000));
  expect([rates().commands, rates().commands]).toEqual([50, 50]);
  clock.advanceBy(ms(1000));
  expect(rates().commands).toBe(0);
});

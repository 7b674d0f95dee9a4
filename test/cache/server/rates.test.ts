import { createControlledClock, ms } from "@phyxius/clock";
import { expect, test } from "vitest";
import { createRates } from "../../../src/server/rates.ts";

test("100 commands in 2 s give a rate of 50, also when asked again at once, and 0 after an idle second", () => {
  const clock = createControlledClock();
  const totals = { commands: 0, readBytes: 0, writtenBytes: 0 };
  const rates = createRates(clock, totals);
  totals.commands = 100;
  clock.advanceBy(ms(2000));
  expect([rates().commands, rates().commands]).toEqual([50, 50]);
  clock.advanceBy(ms(1000));
  expect(rates().commands).toBe(0);
});

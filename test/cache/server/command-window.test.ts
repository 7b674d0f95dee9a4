import { createControlledClock, ms } from "@phyxius/clock";
import { expect, test } from "vitest";
import { CommandWindow } from "../../../src/server/command-window.ts";

test("the window grows while it is full and fast, and shrinks while commands are slow", () => {
  const clock = createControlledClock();
  const window = new CommandWindow(clock);
  window.connections = 1;
  function round(tookMs: number, length = window.share): number {
    const ends = Array.from({ length }, (_, at) => window.measure(1, at + 1));
    clock.advanceBy(ms(tookMs));
    for (const end of ends) end();
    return window.share;
  }
  expect(round(1, 10)).toBe(64);
  expect([1, 1, 1, 300, 300, 300, 300].map((tookMs) => round(tookMs))).toEqual([
    128, 256, 256, 128, 64, 32, 32,
  ]);
  window.connections = 4;
  expect(window.share).toBe(8);
});

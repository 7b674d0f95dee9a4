import { expect, test } from "vitest";
import { CommandWindow } from "../../../src/server/command-window.ts";

test("the limit on concurrent commands grows while they are fast, and shrinks while they are slow", () => {
  const window = new CommandWindow();
  window.connections = 1;
  function round(tookMs: number, length = window.share): number {
    const started = Array.from({ length }, (_, at) => window.isBusy(at + 1));
    for (const wasBusy of started) window.note(1, wasBusy, tookMs);
    return window.share;
  }
  expect(round(1, 10)).toBe(64);
  expect(Array.from({ length: 5 }, () => round(1))).toEqual([128, 256, 512, 1024, 1024]);
  expect(Array.from({ length: 6 }, () => round(300))).toEqual([512, 256, 128, 64, 32, 32]);
  window.connections = 4;
  expect(window.share).toBe(8);
});

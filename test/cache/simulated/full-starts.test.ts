import { expect, test } from "vitest";
import { watchFullStarts } from "../../../sim/cache/monitors/wal-size.ts";
import { DiskError } from "../../../src/index.ts";

test.each([
  ["had kept room", true, 0, "disk-full", "though it had kept room"],
  ["had kept no room", false, 0, "disk-full", "it did not start"],
  ["has a journal with a torn end", true, 5, "disk-full", "it did not start"],
  ["has a broken disk", true, 0, "disk-failed", "it did not start"],
] as const)("a node that %s does not start", async (_, hadRoom, droppedBytes, code, message) => {
  const starts = watchFullStarts(async () => hadRoom);
  const start = async (): Promise<never> => {
    starts.found({ status: "whole", droppedBytes });
    throw new DiskError(code, "it did not start");
  };
  await expect(starts.tried(start)).rejects.toThrow(message);
});

test("a node that starts is what it was", async () => {
  expect(await watchFullStarts(async () => true).tried(async () => 5)).toBe(5);
});

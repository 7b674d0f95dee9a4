import { expect, test } from "vitest";
import { watchJournal } from "../../../sim/cache/monitors/wal-size.ts";
import type { DiskPort } from "../../../sim/engine/world/disks/disk-port.ts";

const SLACK = 100;
const part = (bytes: number): Uint8Array => new Uint8Array(bytes);

/** A disk that does everything at once, and has no room if told so. */
function createDisk(state: { isFull: boolean }): DiskPort {
  const refuse = async (): Promise<void> => {
    if (state.isFull) throw new Error("full");
  };
  return {
    append: refuse,
    sync: async () => {},
    async replace(parts: Iterable<Uint8Array>) {
      await refuse();
      for (const _ of parts);
    },
  } as unknown as DiskPort;
}

function watched() {
  const state = { isFull: false };
  const { disk, gauges } = watchJournal(createDisk(state), SLACK);
  const write = async (bytes: number) => {
    await disk.append(part(bytes)).catch(() => {});
    await disk.sync();
  };
  const isTooLong = (): boolean => gauges().some(({ level, max }) => level > max);
  return { state, disk, write, isTooLong };
}

test("a write-ahead log that is never compacted is flagged as too long", async () => {
  const { disk, write, isTooLong } = watched();
  await disk.replace([part(60), part(40)]);
  for (let count = 0; count < 4; count++) await write(50);
  expect(isTooLong()).toBe(false);
  for (let count = 0; count < 3; count++) await write(1);
  expect(isTooLong()).toBe(true);
});

test("a write-ahead log that is compacted in time is never flagged as too long", async () => {
  const { disk, write, isTooLong } = watched();
  for (let round = 0; round < 5; round++) {
    await disk.replace([part(100)]);
    for (let count = 0; count < 5; count++) await write(50);
  }
  expect(isTooLong()).toBe(false);
});

test("the simulator does not flag a write-ahead log as too long soon after a full disk made its compaction fail", async () => {
  const { state, disk, write, isTooLong } = watched();
  await disk.replace([part(100)]);
  await write(201);
  state.isFull = true;
  await disk.replace([part(100)]).catch(() => {});
  await write(1000);
  state.isFull = false;
  for (let count = 0; count < 4; count++) await write(100);
  expect(isTooLong()).toBe(false);
});

test("an append that is rejected after a compaction has begun does not change the bound of the new file", async () => {
  const { state, disk, write, isTooLong } = watched();
  await disk.replace([part(100)]);
  state.isFull = true;
  const rejected = disk.append(part(400)).catch(() => {});
  state.isFull = false;
  await Promise.all([disk.replace([part(500)]), rejected]);
  for (let count = 0; count < 6; count++) await write(100);
  expect(isTooLong()).toBe(false);
  for (let count = 0; count < 3; count++) await write(1);
  expect(isTooLong()).toBe(true);
});

test("the file that a failed compaction abandons does not raise the bound of the log", async () => {
  const { disk, write, isTooLong } = watched();
  await disk.replace([part(100)]);
  function* untilFull() {
    yield part(400);
    throw new Error("full");
  }
  await disk.replace(untilFull()).catch(() => {});
  for (let count = 0; count < 2; count++) await write(100);
  expect(isTooLong()).toBe(false);
  for (let count = 0; count < 3; count++) await write(1);
  expect(isTooLong()).toBe(true);
});

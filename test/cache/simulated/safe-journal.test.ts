import { Map } from "immutable";
import { expect, test } from "vitest";
import { watchSafeJournal } from "../../../sim/cache/monitors/synced-wal.ts";
import { createLogFormat } from "../../../src/storage/wal/log-format.ts";
import type { CacheRecord, Disk } from "../../../src/index.ts";

const format = createLogFormat();
const incarnationEntry = (incarnation: number) =>
  format.life({ node: "n1", incarnation, isWhole: true, known: [], membership: null, forgotten: 0 });
const record = (counter: number): CacheRecord => ({
  key: "k",
  version: { counter, node: "n1", incarnation: 1 },
  value: "1",
  expireAtMs: 1000,
  operation: 1,
});

function watched() {
  const state = { fails: false };
  const disk = {
    append: async () => {},
    async sync() {
      if (state.fails) throw new Error("i/o error");
    },
    async replace(parts: Iterable<Uint8Array>) {
      for (const _ of parts);
    },
  } as unknown as Disk;
  const journal = watchSafeJournal(disk);
  const lacks = (counter: number): boolean =>
    journal.gauges(Map({ k: record(counter) })).some(({ level, max }) => level > max);
  return { state, journal, lacks };
}

test("a journal has what was synced after it was added", async () => {
  const { journal, lacks } = watched();
  await journal.disk.replace([incarnationEntry(2)]);
  expect(journal.life()?.incarnation).toBe(2);
  await journal.disk.append(format.record(record(1)));
  expect(lacks(1)).toBe(true);
  await journal.disk.sync();
  expect([lacks(1), lacks(2)]).toEqual([false, true]);
});

test("after a failed sync it has nothing more until it is written anew", async () => {
  const { state, journal, lacks } = watched();
  await journal.disk.append(format.record(record(1)));
  state.fails = true;
  await journal.disk.sync().catch(() => {});
  state.fails = false;
  await journal.disk.sync();
  expect(lacks(1)).toBe(true);
  await journal.disk.replace([incarnationEntry(1), format.record(record(1))]);
  expect(lacks(1)).toBe(false);
  await journal.disk.replace([incarnationEntry(1)]);
  expect(lacks(1)).toBe(true);
});

import { createControlledClock, ms } from "@phyxius/clock";
import { expect, onTestFinished, test } from "vitest";
import { DiskWatch } from "../../../src/node/lifecycle/disk-watch.ts";
import { type OpenFile, PENDING_WRITES } from "../../../src/storage/wal/file-system.ts";

const HUNG = "the disk of /data has not completed a sync for 5 s or more: it does not respond";

function start() {
  const clock = createControlledClock();
  const lines: string[] = [];
  const disk = { syncs: 0, sync: async (): Promise<void> => {} };
  const file = {
    write: async () => ({ bytesWritten: 1 }),
    sync: () => (disk.syncs++, disk.sync()),
    async close() {},
  };
  const watch = new DiskWatch("/data", clock, (level) => lines.push(level), {
    open: async () => file as unknown as OpenFile,
  });
  watch.startProbes();
  async function pass(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++) {
      clock.advanceBy(ms(1000));
      await new Promise(setImmediate);
    }
  }
  return { watch, disk, lines, pass };
}

const failWith = (code: string) => () => Promise.reject(Object.assign(new Error(code), { code }));

test("an idle node notices a hung disk within 7 s, logs it once, and recovers with the disk", async () => {
  const { watch, disk, lines, pass } = start();
  await pass(10);
  expect(watch.problem).toBeNull();
  let respond = (): void => {};
  disk.sync = () => new Promise((resolve) => (respond = resolve));
  disk.syncs = 0;
  await pass(7);
  expect([watch.problem, watch.isHung]).toEqual([HUNG, true]);
  await pass(30);
  expect([disk.syncs, lines]).toEqual([1, ["error"]]);
  disk.sync = async () => {};
  respond();
  await pass(2);
  expect([watch.problem, lines]).toEqual([null, ["error", "info"]]);
});

test("a blocked log append marks the disk as hung even while disk probes succeed", async () => {
  const { watch, pass } = start();
  const append = new Promise(() => {});
  PENDING_WRITES.add(append);
  onTestFinished(() => void PENDING_WRITES.delete(append));
  await pass(6);
  expect([watch.problem, watch.isHung]).toEqual([HUNG, true]);
});

test("failing disk probes make the node unready, unless the error is ENOSPC", async () => {
  const { watch, disk, pass } = start();
  disk.sync = failWith("ENOSPC");
  await pass(20);
  expect(watch.problem).toBeNull();
  disk.sync = failWith("EIO");
  await pass(7);
  expect([watch.problem, watch.isHung]).toEqual([expect.stringMatching(/: EIO$/), false]);
});

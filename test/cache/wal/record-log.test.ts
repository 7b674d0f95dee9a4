import { createControlledClock } from "@phyxius/clock";
import { expect, test } from "vitest";
import { createLogFormat, type IncarnationState } from "../../../src/storage/wal/log-format.ts";
import { readLog } from "../../../src/storage/wal/read-log.ts";
import { startRecordLog, type WriteEnd } from "../../../src/storage/wal/record-log.ts";
import type { CacheRecord } from "../../../src/index.ts";
import { FakeDisk } from "../../../sim/cache/fuzzers/harness/fake-disk.ts";

const INCARNATION_STATE: IncarnationState = {
  node: "n1",
  incarnation: 1,
  isWhole: true,
  known: [],
  membership: null,
  forgotten: 0,
};

function recordOf(key: string): CacheRecord {
  return {
    key,
    version: { counter: 1, node: "n1", incarnation: 1 },
    value: "1",
    expireAtMs: 10,
    operation: 1,
  };
}

test("a sync that fails just after a rewrite counts, though an earlier failure had already ended its write", async () => {
  const [clock, disk, format] = [createControlledClock(), new FakeDisk(), createLogFormat()];
  const options = { disk, clock, format, retryMs: 10, retryMsMax: 10, random: () => 0.5, slackBytes: 0 };
  const log = await startRecordLog(options, INCARNATION_STATE, new Map(), false);
  const ends: WriteEnd[] = [];
  const write = (key: string): void => log.write([recordOf(key)], (end) => ends.push(end));

  async function work(calls: number, failures = 0): Promise<void> {
    disk.failuresLeft = failures;
    disk.work(calls);
    await new Promise((resolve) => setImmediate(resolve));
  }

  disk.isPrompt = false;
  write("begins a rewrite");
  write("before the rewrite");
  await work(2);
  write("after the rewrite");
  await work(2, 1);
  await work(1);
  await work(2, 1);
  await work(Infinity);
  write("last");
  await work(Infinity);

  expect(ends).toEqual(["kept", "failed", "failed", "kept"]);
  const { records } = await readLog(disk.afterCrash(1), format);
  expect(records.has("last")).toBe(true);
  log.close();
});

test("a full log is not rewritten again and again while a write waits for its sync", async () => {
  const noSpace = Object.assign(new Error("no space left"), { code: "disk-full" });
  const [clock, disk, format] = [createControlledClock(), new FakeDisk(), createLogFormat()];
  const options = { disk, clock, format, retryMs: 10, retryMsMax: 10, random: () => 0.5, slackBytes: 1000 };
  const log = await startRecordLog(options, INCARNATION_STATE, new Map(), false);
  disk.append = () => Promise.reject(noSpace);
  expect(await new Promise((resolve) => log.write([recordOf("rejected")], resolve))).toBe("full");

  const replace = disk.replace.bind(disk);
  let rewriteCount = 0;
  disk.replace = (parts) => (++rewriteCount < 10 ? replace(parts) : Promise.reject(noSpace));
  disk.sync = () => new Promise(() => {});
  log.write([recordOf("waiting")], () => {});
  log.shrink?.();
  await new Promise((resolve) => setImmediate(resolve));
  log.close();
  expect(rewriteCount).toBe(1);
});

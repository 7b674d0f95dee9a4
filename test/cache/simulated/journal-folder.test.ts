import { describe, expect, test } from "vitest";
import { openFolder } from "../../../sim/cache/adapter/wal-folder.ts";
import type { DiskPort } from "../../../sim/engine/world/disks/disk-port.ts";
import { FileTree } from "../../../sim/engine/world/disks/file-tree.ts";
import { cachePlan } from "../../support/cache-plan.ts";

const plan = cachePlan({ thresholds: { journalBytesPerPart: 10 } });
const bytes = (text: string): Uint8Array => Buffer.from(text);

/** A disk that is full when it is told so. */
function createMachine() {
  const files = new FileTree(() => 0);
  const state = { isFull: false };
  const disk = {
    files,
    sync: async () => {},
    takeRoom() {
      if (state.isFull) throw new Error("full");
    },
  } as unknown as DiskPort;
  return { state, open: () => openFolder(plan, disk) as NonNullable<ReturnType<typeof openFolder>> };
}

const textOf = async (folder: ReturnType<ReturnType<typeof createMachine>["open"]>): Promise<string> =>
  Buffer.from(await folder.disk.read(0, 10_000)).toString();

describe("a write-ahead log folder on a simulated machine", () => {
  test("is not created unless the plan configures it", () => {
    expect(openFolder(cachePlan(), {} as DiskPort)).toBeNull();
  });

  test("keeps its contents and is exclusively owned across four incarnations", async () => {
    const machine = createMachine();
    for (let incarnation = 1; incarnation <= 4; incarnation++) {
      const folder = machine.open();
      expect(await textOf(folder)).toBe("x".repeat(incarnation - 1));
      await folder.disk.append(bytes("x"));
      await folder.disk.sync();
      await folder.requireOwn();
      folder.cutOff();
    }
  });

  test("accepts the startup entry even when the disk is full", async () => {
    const { state, open } = createMachine();
    const { disk } = open();
    // As every node does at first.
    await disk.read(0, 1);
    await disk.replace([bytes("x".repeat(512))]);
    state.isFull = true;
    await expect(disk.append(bytes("y"))).rejects.toThrow("no space left on device");
    await disk.appendFirst?.(bytes("z"));
    expect(Buffer.from(await disk.read(510, 10)).toString()).toBe("xxz");
  });

  test("keeps few files open, however often the log is rewritten", async () => {
    const { disk, gauges } = createMachine().open();
    await disk.read(0, 1);
    for (let count = 0; count < 10; count++) await disk.replace([bytes("x")]);
    for (const { level, max } of gauges()) expect(level).toBeLessThanOrEqual(max);
  });

  test("ignores appends from an incarnation that has crashed", async () => {
    const machine = createMachine();
    const [first, second] = [machine.open(), machine.open()];
    await first.disk.append(bytes("x"));
    first.cutOff();
    void first.disk.append(bytes("y"));
    expect(await textOf(second)).toBe("x");
  });
});

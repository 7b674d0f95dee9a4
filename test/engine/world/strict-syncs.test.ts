import { expect, test } from "vitest";
import { computerOf, createSimulatedComputer } from "../../../sim/cache/adapter/simulated-computer.ts";
import { FileTree } from "../../../sim/engine/world/disks/file-tree.ts";
import { StoredFile } from "../../../sim/engine/world/disks/stored-file.ts";
import { createDiskOn } from "../../../src/storage/wal/file-disk.ts";

/** Writes and syncs /a/new, renames it, syncs `path`, and loses every change of a name that can be lost. */
async function namesAfter(path: string, isStrict = true): Promise<readonly string[]> {
  const tree = new FileTree(() => 0, isStrict);
  const computer = computerOf(tree);
  await computer.mkdir("/a", { recursive: true });
  await computer.writeFile("/a/unsynced", "");
  await (await computer.open("/a/new", "w+")).sync();
  await computer.rename("/a/new", "/a/state");
  await (await computer.open(path, "r")).sync();
  tree.crash(() => 0);
  return computer.readdir("/a");
}

test("a file's sync covers its creation, and only its folder's sync covers a rename", async () => {
  expect(await namesAfter("/a/state")).toEqual(["new"]);
  expect(await namesAfter("/")).toEqual(["new"]);
  expect(await namesAfter("/a")).toEqual(["state", "unsynced"]);
});

test("in the simulated disk's lenient mode, any fsync makes all file creations and renames durable", async () => {
  expect(await namesAfter("/a/state", false)).toEqual(["state", "unsynced"]);
});

test("a file created while its folder's sync is in progress is lost in a crash", async () => {
  const tree = new FileTree(() => 0);
  const endSync = tree.beginSync(tree.root);
  await computerOf(tree).writeFile("/late", "");
  endSync(true);
  tree.crash(() => 0);
  expect(tree.root.entries.size).toBe(0);
});

test.each([
  ["", "\0\0\0\0e"],
  ["ab", "ab\0\0e"],
  ["abcd", "abcde"],
])(
  "data lost by a failed sync is not saved by a later sync unless rewritten: rewriting %j leaves %j on disk",
  (again, saved) => {
    const tree = new FileTree(() => 0);
    const file = new StoredFile(tree.attributes(0o644, 0));
    file.write(0, Buffer.from("abcd"), 0);
    tree.beginSync(file)(false);
    file.write(0, Buffer.from(again), 0);
    file.write(4, Buffer.from("e"), 0);
    tree.beginSync(file)(true);
    file.crash(0.99, 0);
    expect(Buffer.from(file.read(0, 9)).toString()).toBe(saved);
  },
);

test("the write-ahead log survives a power cut after a process was killed right after its rename", async () => {
  const files = new FileTree(() => 0);
  const start = () => createSimulatedComputer({ files, sync: async () => {}, takeRoom() {} });
  const [first, second] = [start(), start()];
  await new Promise<void>((killed) => {
    let isDoomed = false;
    async function rename(from: string, to: string): Promise<void> {
      await first.rename(from, to);
      if (!isDoomed) return;
      first.cutOff();
      killed();
    }
    const disk = createDiskOn({ ...first, rename }, "/wal", 100);
    void disk.replace([Buffer.from("old")]).then(() => {
      isDoomed = true;
      return disk.replace([Buffer.from("new")]);
    });
  });
  const disk = createDiskOn(second, "/wal", 100);
  await disk.append(Buffer.from(", acknowledged"));
  await disk.sync();
  second.cutOff();
  files.crash(() => 0);
  expect(Buffer.from(await createDiskOn(start(), "/wal", 100).read(0, 100)).toString()).toBe(
    "new, acknowledged",
  );
});

import { expect, test } from "vitest";
import { sharedFiles } from "../../../sim/cache/adapter/shared-files.ts";
import type { SnapshotFiles } from "../../../src/storage/wal/snapshot-file.ts";
import { cachePlan } from "../../support/cache-plan.ts";

async function* partsOf(...parts: readonly string[]): AsyncGenerator<string> {
  yield* parts;
}

async function textIn(files: SnapshotFiles, path: string, bytesPerPart = 2): Promise<readonly string[]> {
  const parts: string[] = [];
  for await (const part of files.read(path, bytesPerPart)) parts.push(Buffer.from(part).toString());
  return parts;
}

test("all machines of a run share the same snapshot files, and the next run starts with none", async () => {
  const plan = cachePlan();
  const [first, second] = ["n1", "n2"].map((id) => sharedFiles(plan, { id, incarnation: 1 }));
  await first?.write("a", "", partsOf("ab", "c"));
  expect(await textIn(second as SnapshotFiles, "a")).toEqual(["ab", "c"]);
  expect(await textIn(sharedFiles(plan, { id: "n1", incarnation: 2 }), "a")).toEqual(["ab", "c"]);
  for (const next of [cachePlan(), plan]) {
    const files = sharedFiles(next, { id: "n1", incarnation: 1 });
    await expect(textIn(files, "a")).rejects.toThrow("no such file");
  }
});

test("a shared file keeps its old contents if a write fails halfway", async () => {
  const files = sharedFiles(cachePlan(), { id: "n1", incarnation: 1 });
  await files.write("a", ".new", partsOf("old"));
  const failing = (async function* () {
    yield "new";
    throw new Error("cut off");
  })();
  await expect(files.write("a", ".new", failing)).rejects.toThrow("cut off");
  expect(await textIn(files, "a", 10)).toEqual(["old"]);
});

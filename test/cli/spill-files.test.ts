import { readdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, test } from "vitest";
import { createSpillFiles } from "../../sim/cli/commands/check/spill-files.ts";

test("spill files return what was written to them, and leave no file in the temp folder", async () => {
  const isOwn = (name: string): boolean => name.startsWith("cache-sim-check-");
  const before = readdirSync(tmpdir()).filter(isOwn);
  const spill = createSpillFiles(1_000_000_000);
  if (process.platform !== "win32") expect(readdirSync(tmpdir()).filter(isOwn)).toEqual(before);
  spill.write(0, "one");
  spill.write(1, "two");
  spill.write(0, "x".repeat(300_000));
  spill.write(0, "three");
  const textOf = async (part: number): Promise<string> => {
    const chunks: Uint8Array[] = [];
    for await (const chunk of spill.read(part)) chunks.push(chunk);
    return Buffer.concat(chunks).toString();
  };
  expect(await textOf(0)).toBe(`one\n${"x".repeat(300_000)}\nthree\n`);
  expect(await textOf(0)).toHaveLength(300_011);
  expect(await textOf(1)).toBe("two\n");
  expect(await textOf(2)).toBe("");
  spill.remove();
  expect(readdirSync(tmpdir()).filter(isOwn)).toEqual(before);
});

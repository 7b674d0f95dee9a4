import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { emptyFolder, execute, root } from "../../support/cli.ts";

test("simTest of a linked checkout passes in Vitest's pool vmThreads", async () => {
  const cwd = emptyFolder();
  mkdirSync(join(cwd, "node_modules"));
  symlinkSync(root, join(cwd, "node_modules/cache-sim"));
  symlinkSync(join(root, "node_modules/vitest"), join(cwd, "node_modules/vitest"));
  writeFileSync(
    join(cwd, "calm.test.mjs"),
    `import { simTest } from "cache-sim/vitest";
    simTest("calm", "calm", { policy: "abd", seeds: 1 });`,
  );
  const args = ["node_modules/vitest/vitest.mjs", "run", "--pool=vmThreads", "--reporter=tap-flat"];
  const { code, stdout, stderr } = await execute(process.execPath, args, { cwd });
  expect(code, stdout + stderr).toBe(0);
  expect(stdout).toMatch(/^ok 1 .*calm/m);
});

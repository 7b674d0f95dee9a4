import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { importPolicy, policyOf } from "../../../src/command/policy-setting.ts";
import { startNode } from "../../../src/command/start-node.ts";

test("the server imports the policy file that its settings name, but not one that its data folder names", async () => {
  const journal = mkdtempSync(join(tmpdir(), "policy-file-"));
  onTestFinished(() => rmSync(journal, { recursive: true }));
  const file = join(journal, "Mine.mjs");
  writeFileSync(file, 'export const policy = { name: "mine" };');
  expect(policyOf(`${file}(batch=2)`)).toEqual({ policy: file, policyOptions: { batch: 2 } });
  expect(await importPolicy(file)).toEqual({ name: "mine" });

  writeFileSync(join(journal, "policy"), `${file}(batch=2)\n`);
  const ignore = (): void => {};
  await expect(startNode({ journal }, ignore, ignore)).rejects.toThrow("name it with --policy");
});

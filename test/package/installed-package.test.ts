import { join } from "node:path";
import { expect, test } from "vitest";
import { otherVersionWarning } from "../../sim/cli/library/installed-package.ts";
import { folderOf } from "../support/folder-of.ts";

const packageIn = (folder: string, [version, hash]: string[]): Record<string, string> => ({
  [`${folder}/package.json`]: JSON.stringify({ version }),
  ...(hash !== undefined && { [`${folder}/dist/bundle/cache-source-hash.txt`]: hash }),
});

function warningFor(installed: string[], own: string[]): string | null {
  const folder = folderOf({
    ...packageIn("node_modules/phyxius-cache", installed),
    ...packageIn("own", own),
  });
  return otherVersionWarning(join(folder, "apps/shop"), join(folder, "own"));
}

test("the warning names the installed and the tested version", () => {
  expect(warningFor(["0.3.0"], ["0.2.0"])).toContain(
    "phyxius-cache 0.3.0, but simulated cache nodes run 0.2.0",
  );
});

test("two builds of one version differ if their sources do", () => {
  expect(warningFor(["0.2.0", "aa"], ["0.2.0", "bb"])).toContain("run 0.2.0 (sources bb)");
});

test("there is no warning for the same code, or without phyxius-cache", () => {
  expect(warningFor(["0.2.0", "aa"], ["0.2.0", "aa"])).toBeNull();
  expect(warningFor(["0.2.0", "aa"], ["0.2.0"])).toBeNull();
  expect(otherVersionWarning(folderOf({}))).toBeNull();
});

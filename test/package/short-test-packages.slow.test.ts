import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { expect, test } from "vitest";
import { root } from "../support/cli.ts";

const IMPORT = /^(?:import|export) (?!type )[^;]*?from "([^"]+)";$/gm;

test("the tests of `npm test` import no package that only the other checks install", () => {
  const { devDependencies } = JSON.parse(
    readFileSync(join(root, "build/other-checks/package.json"), "utf8"),
  ) as { devDependencies: object };
  const listed = execFileSync("git", ["ls-files", "*.test.ts"], { cwd: root, encoding: "utf8" });
  const isShort = (file: string): boolean =>
    /^(?:test|packages|examples)\//.test(file) && !/\.(?:slow|nightly)\.test\.ts$/.test(file);
  // The loop also visits the files that it adds.
  const files = new Set(
    listed
      .split("\n")
      .filter(isShort)
      .map((file) => join(root, file)),
  );
  const missing: string[] = [];
  for (const file of files) {
    for (const [, path = ""] of readFileSync(file, "utf8").matchAll(IMPORT)) {
      const name = /^(?:@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? path;
      if (name in devDependencies) missing.push(`${relative(root, file)}: ${name}`);
      const imported = join(dirname(file), path);
      if (/^\..*\.ts$/.test(path) && existsSync(imported)) files.add(imported);
    }
  }
  expect(files.size).toBeGreaterThan(1000);
  expect(missing).toEqual([]);
});

import { execFileSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { linksOf, markdownIn } from "../support/markdown-links.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));

test("the npm package contains every file that its README and manual link to", () => {
  // In a copy without scripts, so that packing builds nothing while other tests run.
  const copy = mkdtempSync(join(tmpdir(), "packed-"));
  onTestFinished(() => rmSync(copy, { recursive: true }));
  const { name, version, files } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  writeFileSync(join(copy, "package.json"), JSON.stringify({ name, version, files }));
  const links = ["README.md", ...markdownIn("docs")].flatMap(linksOf);
  for (const path of new Set(links.flatMap(({ page, target }) => [page, target]))) {
    cpSync(join(root, path), join(copy, path), { recursive: true });
  }
  const [packed] = JSON.parse(
    execFileSync("npm", ["pack", "--dry-run", "--json"], { cwd: copy, encoding: "utf8" }),
  );
  const paths = (packed.files as { path: string }[]).map(({ path }) => path);
  function isPacked(target: string): boolean {
    const folder = join(target, "/");
    return paths.includes(target) || paths.some((path) => path.startsWith(folder));
  }
  expect(links.filter(({ target }) => !isPacked(target))).toEqual([]);
});

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { afterAll, expect, test } from "vitest";
import { pageLinks } from "../../sim/cli/commands/run/report/write-outputs.ts";

const folder = mkdtempSync(join(tmpdir(), "page-links-"));
afterAll(() => rmSync(folder, { recursive: true }));
const runs = join(folder, "all runs", "50%#1");
mkdirSync(runs, { recursive: true });
writeFileSync(join(runs, "a-1.html"), "");
const page = join(runs, "a-1.html");

test.each([
  join(runs, "index.html"),
  join(folder, "index.html"),
  join(folder, "public", "deep", "index.html"),
  // As it is named from the folder in which the command is run.
  relative(process.cwd(), join(folder, "index.html")),
])("the link to a run's page resolves correctly from a report at %s", (report) => {
  const link = pageLinks(report, [folder, runs])("a-1.html") ?? "";
  expect(link).not.toContain("file:");
  const base = pathToFileURL(join(dirname(report), "index.html"));
  expect(fileURLToPath(new URL(link, base))).toBe(page);
});

test("a report on standard output links to a run's page by an absolute file URL", () => {
  expect(fileURLToPath(pageLinks("-", [runs])("a-1.html") ?? "")).toBe(page);
});

test("a report does not link to a run's HTML page if that file does not exist", () => {
  expect(pageLinks(join(runs, "index.html"), [runs])("b-1.html")).toBeNull();
  expect(pageLinks(join(runs, "index.html"), [])("a-1.html")).toBeNull();
});

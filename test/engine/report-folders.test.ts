import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { useReportFolder } from "../../sim/engine/files/report-folders.ts";
import { writeFileWhole, writeFileWholeSync } from "../../sim/engine/files/write-file.ts";
import { folderOf } from "../support/folder-of.ts";

test("git ignores generated reports, but not the user's files, regressions or .gitignore", async () => {
  const cwd = folderOf({ "reports/mine.plan.json": "", "own/.gitignore": "" });
  const git = (...args: string[]): string => execFileSync("git", args, { cwd, encoding: "utf8" });
  git("init", "-q");
  for (const folder of ["reports", "own", "."]) useReportFolder(join(cwd, folder));
  await writeFileWhole(join(cwd, "reports/run [1].html"), "");
  for (const file of ["reports/findings/a.plan.json", "reports/regressions/a.json", "own/a.html", "top.html"])
    writeFileWholeSync(join(cwd, file), "");
  expect(git("ls-files", "--others", "--exclude-standard").trim().split("\n")).toEqual([
    "own/.gitignore",
    "own/a.html",
    "reports/mine.plan.json",
    "reports/regressions/a.json",
    "top.html",
  ]);
});

import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { onTestFinished } from "vitest";

/**
 * File contents by path. A content that begins with `->` creates a symbolic link to the path that follows.
 */
export type Files = Readonly<Record<string, string>>;

/** @returns a temporary folder with these files, which is removed after the test */
export function writeProject(files: Files): string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), "project-")));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    const path = join(folder, name);
    mkdirSync(dirname(path), { recursive: true });
    if (text.startsWith("->")) symlinkSync(join(folder, text.slice(2)), path);
    else writeFileSync(path, text);
  }
  return folder;
}

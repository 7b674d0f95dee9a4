import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { onTestFinished } from "vitest";
import { createMachines } from "../../sim/services/nodejs/machines.ts";
import type { Program } from "../../sim/services/nodejs/program/program.ts";

/** By their paths. A text that begins with `->` makes a link. */
export type Files = Readonly<Record<string, string>>;

/** @returns a temporary folder that lasts for the test */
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

/** All that programs print in their first second. */
export async function printedBy(
  programs: Readonly<Record<string, Program>>,
  env: Readonly<Record<string, string>> = {},
): Promise<string> {
  const machines = createMachines({ programs, env });
  await machines.kernel.run(1_000_000);
  machines.stop();
  return machines.written.map(({ text }) => text).join("");
}
